#!/bin/bash
# requeuehold puts the job back held; State=SpecialExit marks it SE; a completed job can be requeued too.
# scontrol(1) requeuehold.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --wrap 'sleep 60')
await_state "$j" RUNNING
scontrol requeuehold "$j"
await_state "$j" PENDING
await_reason "$j" "job requeued in held state"
expect 0 "$(shown job "$j" Priority)" Priority
expect "PD job requeued in held state" "$(squeue -h -j "$j" -o '%t %r')" squeue
scontrol release "$j"
await_restart "$j"
scontrol requeuehold State=SpecialExit "$j"
await_state "$j" SPECIAL_EXIT
expect "SE" "$(squeue -h -j "$j" -o %t)" "squeue %t"
scancel "$j"
k=$(new_job alice --wrap 'exit 3')
await_end "$k"
expect "FAILED 3:0" "$(job_state "$k") $(shown job "$k" ExitCode)"
scontrol requeue "$k"
expect 0 $? "requeue of a finished job"
await_state "$k" PENDING
expect 1 "$(shown job "$k" Restarts)"
