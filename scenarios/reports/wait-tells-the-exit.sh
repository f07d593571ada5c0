#!/bin/bash
# sbatch --wait --parsable prints the id at once, blocks until the end, and exits with the job's code
# Source: github ROCm/spur#882, #886, earthlab/rslurm#65, MFlowCode/MFC#146
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

s=$SECONDS
sbatch --wait --parsable -o /dev/null --wrap 'sleep 4; exit 7' >id &
p=$!
sleep 2
[ -s id ] || wrong "no id after 2 s"
wait $p
rc=$?
[ $rc = 7 ] || wrong "exit $rc, not 7"
[ $((SECONDS - s)) -ge 4 ] || wrong "returned before the end"
[ "$(shown job "$(cat id)" JobState)" = FAILED ] || wrong "state $(shown job "$(cat id)" JobState)"
sbatch --wait --parsable -o /dev/null -a 0-2 --wrap 'exit $((SLURM_ARRAY_TASK_ID * 2))' >/dev/null
rc=$?
[ $rc = 4 ] || wrong "an array: exit $rc, not the highest, 4"
