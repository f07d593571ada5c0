#!/bin/bash
# A QOS limits running jobs per user, per account and in all.
# sacctmgr(1): MaxJobsPU, MaxJobsPA, GrpJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_account pb
add_user alice pa qos=pq defaultqos=pq
add_user bob pa qos=pq defaultqos=pq
add_user carol pb qos=pq defaultqos=pq
manage modify qos pq set maxjobspu=1
submit alice
await_state $JOB RUNNING
submit alice
await_reason $JOB QOSMaxJobsPerUserLimit
submit bob
await_state $JOB RUNNING
cancel_all
manage modify qos pq set maxjobspu=-1 maxjobspa=1
submit alice
await_state $JOB RUNNING
submit bob
await_reason $JOB MaxJobsPerAccount
submit carol
await_state $JOB RUNNING
cancel_all
manage modify qos pq set maxjobspa=-1 grpjobs=2
submit alice
await_state $JOB RUNNING
submit bob
await_state $JOB RUNNING
submit carol
await_reason $JOB QOSGrpJobsLimit
