#!/bin/bash
# The clocks of all controllers are a day ahead for some seconds. No job reaches its time limit.
# docs/operating/controllers.md: Clocks
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site plain

submit alice -t 60 --wrap 'sleep 600'
await_state "$JOB" RUNNING
shift_clocks +1d "${CONTROLLERS[@]}"
sleep 4
expect_accepted "with wrong clocks"
shift_clocks +0 "${CONTROLLERS[@]}"
expect RUNNING "$(job_state "$JOB")" "the job"
