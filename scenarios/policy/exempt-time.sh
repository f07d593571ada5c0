#!/bin/bash
# PreemptExemptTime of a QOS: its jobs can not be preempted before they have run so long; PreemptEligibleTime says when.
# sacctmgr(1): PreemptExemptTime
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=cancel preemptexempttime=0:08
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql defaultqos=ql
add_user bob pa qos=qh defaultqos=qh
add_partition pp Nodes=n1
submit alice -p pp -n8
V=$JOB
await_state $V RUNNING
S=$(date -d "$(shown job $V StartTime)" +%s)
E=$(date -d "$(shown job $V PreemptEligibleTime)" +%s)
expect 8 $((E - S)) "seconds to PreemptEligibleTime "
submit bob -p pp -n8
await_state $JOB RUNNING 45
T=$(date -d "$(shown job $JOB StartTime)" +%s)
[ $T -ge $E ] || fail "no preemption before $E" "$T"
await_state $V PREEMPTED
