#!/bin/bash
# MaxJobsAccruePU: only so many waiting jobs of a user in the QOS gain age; the next one begins when one of them is
# gone.
# sacctmgr(1): MaxJobsAccruePerUser
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=0
add_qos pq maxjobsaccruepu=1
add_user alice pa qos=pq defaultqos=pq
submit alice
A=$JOB
submit alice
await 15 '20*' shown job $A AccrueTime
expect Unknown "$(shown job $JOB AccrueTime)" "AccrueTime of the second job"
scancel $A
await 75 '20*' shown job $JOB AccrueTime
