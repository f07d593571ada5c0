#!/bin/bash
# Jobs of the QOS with the lower priority are preempted first, whatever their age; jobs of fewer nodes before jobs of
# more.
# preempt web page: 'This list is sorted by'
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos l1 priority=1 preemptmode=cancel
add_qos l2 priority=2 preemptmode=cancel
add_qos qh preempt=l1,l2 priority=10
add_account pa
add_user alice pa qos=l1,l2
add_user bob pa qos=qh defaultqos=qh
add_partition pp Nodes=n1
add_partition p2 Nodes=n[1-2]
submit alice -p pp -q l2 -n4
A=$JOB
await_state $A RUNNING
submit alice -p pp -q l1 -n4
B=$JOB
await_state $B RUNNING
submit bob -p pp -n3
await_state $JOB RUNNING 30
await_state $B PREEMPTED
expect RUNNING "$(queued $A)" "job of the better QOS"
cancel_all
submit alice -p p2 -q l1 -N2 -n8 --ntasks-per-node=4
A=$JOB
await_state $A RUNNING
sleep 1
submit alice -p pp -q l1 -n4
B=$JOB
await_state $B RUNNING
submit bob -p pp -n3
await_state $JOB RUNNING 30
await_state $B PREEMPTED
expect RUNNING "$(queued $A)" "older job of two nodes"
