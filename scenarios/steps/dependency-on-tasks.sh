#!/bin/bash
# Tasks of a waiting array are shown and depend by themselves. Met dependencies vanish, and failed ones act at submit.
# job_array.html; sbatch(1) --dependency.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

array=$(new_job alice -H -a '[0-5]%2' --wrap true)
expect 1 "$(shown job "${array}_1" ArrayTaskId)"
expect "${array}_[2-3]" "$(queued "${array}_2,${array}_3" %i)"
must scontrol update jobid="${array}_1" dependency="afterok:${array}_0"
expect_part "Circular job dependency" "$(scontrol update jobid="${array}_0" dependency="afterok:${array}_1" 2>&1)"
failed=$(new_job alice --wrap false)
await_end "$failed"
submit alice -d "afterany:$failed,afterok:${array}_4"
expect "afterok:${array}_4(unfulfilled)" "$(shown job "$JOB" Dependency)"
submit alice -d "afterok:$failed" --kill-on-invalid-dep=yes
expect CANCELLED "$(job_state "$JOB")"
submit alice -d "afterok:$array?afterany:999999"
await_state "$JOB" RUNNING
