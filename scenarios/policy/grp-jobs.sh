#!/bin/bash
# GrpJobs of an account counts the running jobs of all accounts and users below it; the rest wait with
# AssocGrpJobsLimit.
# resource_limits: GrpJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=2
add_account pb parent=pa
add_account pc parent=pa
add_user alice pb
add_user bob pc
submit alice
A=$JOB
await_state $A RUNNING
submit bob
await_state $JOB RUNNING
submit bob
B=$JOB
await_reason $B AssocGrpJobsLimit
submit alice
await_reason $JOB AssocGrpJobsLimit
scancel $A
await_state $B RUNNING
await_reason $JOB AssocGrpJobsLimit
