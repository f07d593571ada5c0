#!/bin/bash
# MaxSubmitJobs and GrpSubmitJobs refuse jobs of all three commands. Each task of an array counts.
# sacctmgr(1): MaxSubmitJobs, GrpSubmitJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

TEXT="Job violates accounting/QOS policy (job submit limit, user's size and/or time limits)"
add_account pa grpsubmit=3
add_user alice pa maxsubmit=2
add_user bob pa
expect_refusal alice "$TEXT" --array=1-3
submit alice
submit alice --hold
expect_refusal alice "$TEXT"
expect "sbatch: error: AssocMaxSubmitJobLimit" "$(head -1 <<<"$ERR")"
run as alice srun true
expect "1 srun: error: AssocMaxSubmitJobLimit
srun: error: Unable to allocate resources: $TEXT" "$RC $ERR"
run as alice salloc true
expect "1 salloc: error: AssocMaxSubmitJobLimit
salloc: error: Job submit/allocate failed: $TEXT" "$RC $ERR"
submit bob
expect_refusal bob "$TEXT"
expect "sbatch: error: AssocGrpSubmitJobsLimit" "$(head -1 <<<"$ERR")"
cancel $JOB
submit bob
