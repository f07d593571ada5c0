#!/bin/bash
# At a restart, a dropped key or an earlier text counts when most controllers have it as an edit that is not yet sent.
# docs/operating/configure.md: Restart with changed files
export SCENARIO_CONTROLLERS='c1 c2 c3'
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/own_files.sh"
prepare_files() {
  echo ConstrainRAMSpace=yes >"$DIR/etc/cgroup.conf"
  echo KillWait=9 >"$DIR/etc/more.conf"
  echo 'Include more.conf' >>"$DIR/etc/slurm.conf"
}
start_site plain MaxJobCount=100
await_comparisons

# A full disk leaves empty files on one host. Their repair needs no restart.
for name in cgroup.conf more.conf; do
  : >"$DIR/c3/$name"
  restart_controller c3
  waits c3 'the change drops a setting of *, and no majority'
  cp "$DIR/c1/$name" "$DIR/c3"
done
eventually 20 is_quiet || wrong "the status still has the files"
expect 1 "$(version)" "after the empty files"

# A tool restarts all controllers at once. Its revert counts, and so does its next edit.
for count in 200 100 300; do
  for name in c1 c2 c3; do set_count $name $count; done
  kill_daemons c1 c2 c3
  start_again c1 c2 c3
  await 30 $count conf MaxJobCount
  await_records
done
expect 4 "$(version)" "after three runs of the tool"

# A revert that waits survives another restart, and counts as soon as a second host has it.
set_count c1 200
restart_controller c1
restart_controller c1
waits c1 '* has the text of version 2, which was replaced, and no majority'
set_count c2 200
await 20 200 conf MaxJobCount
await_records

# After a rollback all hosts have the rejected text, but it is an edit only on the late one.
must muster config rollback 4
set_count c3 200
restart_controller c3
waits c3 '* has the text of version 5'
expect 300 "$(conf MaxJobCount)" "after the late host"

# An edit of an outdated text does not follow a rollback to that text.
set_count c1 400
restart_controller c1
waits c1 'the text that * had before is not the one in force'
must muster config rollback 5
sleep 4
expect 200 "$(conf MaxJobCount)" "after the second rollback"
