#!/bin/bash
# A job begins a step while all controllers are down, for longer than other commands wait. It continues afterwards.
# docs/reference/guarantees.md: P5
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain

submit alice --wrap "until [ -e $WORK/go ]; do sleep 0.2; done; srun true"
await_state "$JOB" RUNNING
kill_daemons "${CONTROLLERS[@]}"
touch go
sleep 23
start_again "${CONTROLLERS[@]}"
await_end "$JOB"
expect COMPLETED "$(job_state "$JOB")" "the job"
