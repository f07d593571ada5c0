#!/bin/bash
# muster inside keeps to its CPUs and GPUs, admits only its owner, and leaves nothing: outside a job, and in one of Muster.
# Muster's own: docs/using/inside.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/inside.sh"
start_site outer

# Outside a job, the caller's mask and variable count. The command gets its own options and empty words.
cpu=$(grep Cpus_allowed_list /proc/self/status | grep -oE '[0-9]+$')
# shellcheck disable=SC2016 # the task expands them
CUDA_VISIBLE_DEVICES=GPU-c,GPU-d must as alice taskset -c "$cpu" muster inside --tmp "$PRIVATE" --sacct table \
  srun -Q --gpus=1 sh -c 'echo $# $CUDA_VISIBLE_DEVICES $(grep Cpus_allowed_list /proc/self/status)' sh --help ''
expect "2 GPU-c Cpus_allowed_list: $cpu" "$OUT$(without_progress <<<"$ERR")" "a task outside a job"
expect_part COMPLETED "$(cat table)" "the table of --sacct"
expect '' "$(leftovers)" "what is left"

run muster inside --sacct no/table echo ran
expect '1 ' "$RC $OUT" "a table that cannot be written"

# A starter takes neither a folder of another user, nor one with another purpose.
as bob mkdir -m 777 muster-inside-0
as alice mkdir -m 700 own
expect_part 'not a private folder' "$(words as alice muster inside-node muster-inside-0)" "bob's folder"
expect_part 'not a folder of muster inside' "$(words as alice muster inside-node own)" "another folder"

run as alice srun -Q -n2 muster inside --tmp "$PRIVATE" echo once
expect '1 once' "$RC $OUT" "two tasks of srun"

case_shares
case_login_host
case_other_user_and_scancel

# A suspension of the outer job does not count for the time limits of inner jobs.
submit_inside paused -w n1 <<'SCRIPT'
srun -Q -t 5 sh -c 'echo runs; until [ -e extended ]; do sleep 0.2; done'
SCRIPT
await 60 '*runs*' cat paused.out
must scontrol suspend "$JOB"
sleep 15
must scontrol resume "$JOB"
await 30 '[6-9]:00' as alice muster inside --job "$JOB" squeue -h -o %l
touch extended
await_end paused
expect_match 'runs .*exit 0' "$OUT" "an inner job after the suspension"
