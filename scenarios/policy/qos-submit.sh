#!/bin/bash
# A QOS limits submitted jobs per user, per account and in all; over it the submit is refused.
# sacctmgr(1): MaxSubmitJobsPU, MaxSubmitJobsPA, GrpSubmitJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_account pb
add_user alice pa qos=pq defaultqos=pq
add_user bob pa qos=pq defaultqos=pq
add_user carol pb qos=pq defaultqos=pq
T="Job violates accounting/QOS policy (job submit limit, user's size and/or time limits)"
check() {
  expect_refusal "$1" "$T" --hold
  expect "sbatch: error: $2" "$(head -1 <<<"$ERR")"
}
submit alice --hold
manage modify qos pq set maxsubmitjobspu=1
check alice QOSMaxSubmitJobPerUserLimit
manage modify qos pq set maxsubmitjobspu=-1 maxsubmitjobspa=1
check bob MaxSubmitJobsPerAccount
submit carol --hold
manage modify qos pq set maxsubmitjobspa=-1 grpsubmitjobs=2
check bob QOSGrpSubmitJobsLimit
