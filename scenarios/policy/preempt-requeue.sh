#!/bin/bash
# PreemptMode=requeue: the victim waits again with reason BeginTime and Restarts=1; with --no-requeue it is cancelled
# instead.
# preempt web page; sbatch(1): --requeue
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=requeue
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql defaultqos=ql
add_user bob pa qos=qh defaultqos=qh
add_partition pp Nodes=n1
submit alice -p pp -n8
V=$JOB
await_state $V RUNNING
submit bob -p pp -n8
await_state $JOB RUNNING 30
await_reason $V BeginTime
expect 1 "$(shown job $V Restarts)" "Restarts"
await 10 "PREEMPTED / PENDING" sh -c "sacct -nXPD -j $V -o state | paste -sd/ | sed 's,/, / ,g'"
cancel_all
submit alice -p pp -n8 --no-requeue
V=$JOB
await_state $V RUNNING
submit bob -p pp -n8
await_state $JOB RUNNING 30
await_state $V PREEMPTED
