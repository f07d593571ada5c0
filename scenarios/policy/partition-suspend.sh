#!/bin/bash
# PreemptMode=SUSPEND,GANG with OverSubscribe=FORCE:1: the victim is suspended, keeps its node and goes on when the
# preemptor has ended.
# preempt web page: A Simple Example; gang_scheduling
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang

add_account pa
add_user alice pa
add_user bob pa
add_partition pl Nodes=n1 PriorityTier=2 OverSubscribe=FORCE:1
add_partition ph Nodes=n1 PriorityTier=5 OverSubscribe=FORCE:1
submit alice -p pl -n8
V=$JOB
await_state $V RUNNING
submit bob -p ph -n8
await_state $JOB RUNNING
await_state $V SUSPENDED
expect "S n1" "$(queued $V '%t %N')"
T=$(queued $V %M)
sleep 3
expect "$T" "$(queued $V %M)" "run time while suspended"
submit alice -p pl -n1
await_reason $JOB '*'
scancel -u bob
await_state $V RUNNING
