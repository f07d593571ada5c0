#!/bin/bash
# Exit codes may requeue a job. `requeue incomplete` leaves finished tasks alone.
# slurm.conf(5) RequeueExit, RequeueExitHold; scontrol(1) requeue.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain RequeueExit=3-5 RequeueExitHold=9

submit alice --wrap 'exit 4'
await_reason "$JOB" BeginTime
submit alice --wrap '[ -n "$SLURM_RESTART_COUNT" ] || exit 9'
await_state "$JOB" SPECIAL_EXIT
must as alice scontrol release "$JOB"
must scontrol update jobid="$JOB" starttime=now
await_state "$JOB" COMPLETED
submit alice -a 0-1 --wrap 'sleep $((SLURM_ARRAY_TASK_ID * 600))'
await_state "${JOB}_0" COMPLETED
await_state "${JOB}_1" RUNNING
must scontrol requeue incomplete "$JOB"
await_state "${JOB}_1" PENDING
expect COMPLETED "$(job_state "${JOB}_0")"
