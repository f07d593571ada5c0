#!/bin/bash
# MaxJobs of an account holds for each of its users. Lowering it leaves running jobs alone.
# sacctmgr(1): MaxJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa maxjobs=1
add_user alice pa
add_user bob pa
submit alice
FIRST=$JOB
submit bob
await_state $JOB RUNNING
submit alice
await_reason $JOB AssocMaxJobsLimit
cancel $FIRST
await_state $JOB RUNNING
manage modify user alice set maxjobs=0
expect RUNNING "$(queued $JOB)"
