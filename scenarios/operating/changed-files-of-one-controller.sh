#!/bin/bash
# With one controller, random changes and restarts leave the version in force that a model of the rule expects.
# A restart publishes no new private file.
# docs/operating/configure.md: Restart with changed files
export SCENARIO_CONTROLLERS='c1'
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/own_files.sh"
start_site plain MaxJobCount=100
await_comparisons
random_changes 30

# The controller starts on the version in force, and sends its files when all users can read them.
must muster config apply --force "$DIR/c1/slurm.conf"
await_records
(umask 077 && echo 'WaitTime=9 # hush' >"$DIR/c1/more.conf")
echo 'Include more.conf' >>"$DIR/c1/slurm.conf"
must muster config check "$DIR/c1/slurm.conf"
expect_part 'warning: more.conf: not all users can read this file' "$OUT" "the check of the files"
restart_controller c1
waits c1 'more.conf: not all users can read this file'
expect '' "$(muster config show | grep hush)" "the secret"
chmod 644 "$DIR/c1/more.conf"
await 20 '*hush*' muster config show
