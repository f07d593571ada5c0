#!/bin/bash
# ACCRUE_ALWAYS: jobs age from their submission, also with a later begin time, and sprio shows them.
# slurm.conf(5): PriorityFlags=ACCRUE_ALWAYS
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa
add_user alice pa
submit alice -b now+1hour
await 20 '20*' shown job $JOB AccrueTime
seconds_of() { date -d "$(shown job $JOB $1)" +%s; }
expect_near "$(seconds_of SubmitTime)" "$(seconds_of AccrueTime)" 3 "AccrueTime"
await 10 '[1-9]*' priority $JOB
