#!/bin/bash
# A QOS preempts only what its list names, never its own jobs, and free nodes are used first.
# sacctmgr(1): Preempt; preempt web page
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=cancel
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql,qh,normal
add_user bob pa qos=qh defaultqos=qh
add_partition pp Nodes=n1
add_partition p2 Nodes=n[1-2]
submit alice -p pp -q normal -n8
A=$JOB
await_state $A RUNNING
submit bob -p pp -n8
await_reason $JOB Resources
sleep 3
expect RUNNING "$(queued $A)" "job of a QOS not in the list"
cancel_all
submit alice -p pp -q qh -n8
A=$JOB
await_state $A RUNNING
submit bob -p pp -n8
await_reason $JOB Resources
sleep 3
expect RUNNING "$(queued $A)" "job of the same QOS"
cancel_all
submit alice -p pp -q ql -n8
A=$JOB
await_state $A RUNNING
submit bob -p p2 -n8 -N1
await_state $JOB RUNNING
expect "RUNNING n2" "$(queued $A) $(queued $JOB %N)" "with a free node"
