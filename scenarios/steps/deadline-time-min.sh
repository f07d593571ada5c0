#!/bin/bash
# A job that cannot end before its deadline is removed: DEADLINE. With --time-min its limit is shortened instead, down
# to that.
# sbatch(1) --deadline, --time-min.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect_refusal alice "Requested time limit is invalid (missing or exceeds some limit)" --deadline=now+60 -t 5
k=$(new_job alice --deadline=now+1hour -t 5 --wrap true)
await_end "$k"
expect COMPLETED "$(job_state "$k")" "in time"
l=$(new_job alice --deadline=now+6minutes -t 10 --time-min=2 --wrap 'sleep 60')
await_state "$l" RUNNING
expect_match "00:0[2-6]:00 00:02:00" "$(shown job "$l" TimeLimit) $(shown job "$l" TimeMin)" "shortened"
e() { as alice sbatch "$@" --wrap true 2>&1 | tail -1; }
expect "sbatch: error: Batch job submission failed: Requested time limit is invalid (missing or exceeds some limit)" "$(e --deadline=2020-01-01T00:00:00)" "the past"
expect "sbatch: error: Batch job submission failed: Invalid time-min specification (exceeds job's time or other limits)" "$(e -t 10 --time-min=20)" "--time-min above -t"
