#!/bin/bash
# A user's hold shows JobHeldUser, an operator's JobHeldAdmin, which the user cannot release; uhold is a user's hold set
# by an operator.
# scontrol(1) hold, uhold, release; squeue(1) JOB REASON CODES.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --hold --wrap 'sleep 60')
expect "PENDING JobHeldUser 0" "$(job_state "$j") $(shown job "$j" Reason) $(shown job "$j" Priority)" "sbatch --hold"
scontrol hold "$j"
expect JobHeldAdmin "$(shown job "$j" Reason)" "hold by root"
expect "Access/permission denied for job $j" "$(as alice scontrol release "$j" 2>&1 | head -1)" "release by the user"
as alice scontrol release "$j" 2>/dev/null
expect 1 $? "its exit code"
scontrol uhold "$j"
expect JobHeldUser "$(shown job "$j" Reason)" "uhold"
expect "Invalid user id for job $j" "$(as bob scontrol release "$j" 2>&1 | head -1)" "release by another"
as alice scontrol release "$j"
expect 0 $? "release by the user"
await_state "$j" RUNNING
scontrol hold "$j"
expect "0 RUNNING 0" "$? $(job_state "$j") $(shown job "$j" Priority)" "hold of a running job: for when it is requeued"
scontrol hold 99999999 2>err
expect 1 $?
expect "Invalid job id specified for job 99999999" "$(head -1 err)" "no such job"
