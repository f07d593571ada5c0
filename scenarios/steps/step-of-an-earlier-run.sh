#!/bin/bash
# An srun whose step was never launched does not take the result of the step with its number in the job's next run.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SchedulerParameters=requeue_delay=0

# shellcheck disable=SC2016 # the variable is for the job
submit root --requeue -w n2 -D "$WORK" -o out --wrap '[ -z "$SLURM_RESTART_COUNT" ] || srun true; echo begun; sleep 600'
await 15 begun cat out
kill_daemons n2
srun --jobid="$JOB" --overlap touch ran 2>/dev/null &
client=$!
await 15 "*$JOB.0*" squeue -hs -j "$JOB" -o %i
kill -STOP $client
must scontrol requeue "$JOB"
start_node n2
await 30 COMPLETED sacct -nP -j "$JOB.0" -o State
kill_daemons n2
kill -CONT $client
wait $client
expect 137 $? "the exit code of srun"
[ ! -e ran ] || wrong "its task has run"
