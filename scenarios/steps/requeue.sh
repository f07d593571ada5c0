#!/bin/bash
# requeue ends a running batch job and lets it run again: same id, Restarts and SLURM_RESTART_COUNT count up; its file
# is written anew.
# scontrol(1) requeue; sbatch(1) --requeue, --no-requeue, SLURM_RESTART_COUNT. It waits (BeginTime) till old credentials
# have expired.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -o out --open-mode=append --wrap 'echo "run ${SLURM_RESTART_COUNT-unset}"; sleep 60')
await_state "$j" RUNNING
eventually 10 has_lines out 1
as alice scontrol requeue "$j"
expect 0 $? "exit code"
await_state "$j" PENDING
await_reason "$j" BeginTime
expect 1 "$(shown job "$j" Restarts)" Restarts
await_restart "$j"
eventually 10 grep -q 'run 1' out || fail "run 1" "$(cat out)"
expect "run unset~run 1~" "$(grep ^run out | tr '\n' '~')" "SLURM_RESTART_COUNT"
expect_part "DUE TO JOB REQUEUE" "$(cat out)"
scancel "$j"
await_end "$j"
k=$(new_job alice --no-requeue --wrap 'sleep 60')
await_state "$k" RUNNING
expect "Requested operation is presently disabled for job $k" "$(scontrol requeue "$k" 2>&1)" "--no-requeue"
p=$(new_job alice --hold --wrap true)
expect "Job is pending execution for job $p" "$(scontrol requeue "$p" 2>&1)" "a pending job"
