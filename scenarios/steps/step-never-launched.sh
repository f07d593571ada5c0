#!/bin/bash
# A step is no success if its job is cancelled or requeued before the node launches it.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site steps SlurmdTimeout=300

for name in cancelled requeued; do
  submit alice -w n1 --requeue -D "$WORK" -o $name.out --wrap 'echo begun; sleep 600'
  await 15 begun cat $name.out
  ids+=("$JOB")
done
kill_daemons n1
for id in "${ids[@]}"; do
  (as alice srun --jobid "$id" --overlap touch ran; echo $? >"$id.code") &
  await 15 "*$id.0*" sacct -nPj "$id" -o jobid
done
must scancel "${ids[0]}"
must scontrol requeuehold "${ids[1]}"
start_node n1

for id in "${ids[@]}"; do
  await 60 '[0-9]*' cat "$id.code"
  expect_match '137|143' "$(<"$id.code")" "the exit code of srun in job $id"
  await 15 "*$id.0|CANCELLED*|0:15*" sacct -DnPj "$id" -o jobid,state,exitcode
done
[ ! -e ran ] || wrong "a task has run"
