#!/bin/bash
# sbatch --wait --parsable prints the id at once, blocks until the end, and exits with the job's code
# Source: github ROCm/spur#882, #886, earthlab/rslurm#65, MFlowCode/MFC#146
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

s=$SECONDS
sbatch --wait --parsable -o /dev/null --wrap 'until [ -e go ]; do sleep 0.1; done; sleep 4; exit 7' >id &
p=$!
eventually 10 test -s id || wrong "no id before the end"
touch go
wait $p
rc=$?
[ $rc = 7 ] || wrong "exit $rc, not 7"
[ $((SECONDS - s)) -ge 4 ] || wrong "returned before the end"
[ "$(shown job "$(cat id)" JobState)" = FAILED ] || wrong "state $(shown job "$(cat id)" JobState)"
sbatch --wait --parsable -o /dev/null -a 0-2 --wrap 'exit $((4 - SLURM_ARRAY_TASK_ID * 2))' >/dev/null
rc=$?
[ $rc = 4 ] || wrong "an array: exit $rc, not the highest, 4"

{
  sbatch --wait --parsable -o /dev/null -a 0-9%1 --wrap 'sleep 600' >array
  echo $? >code
} &
eventually 10 test -s array || wrong "no id of the array"
await 15 RUNNING queued "$(cat array)_0"
must scancel "$(cat array)"
await 15 1 cat code
