#!/bin/bash
# If its node is drained or loses a feature while a job waits for those that it has preempted, `muster why` promises no start.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=cancel gracetime=60
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql defaultqos=ql
add_user bob pa qos=qh defaultqos=qh
set_features() { must scontrol update NodeName=n1 AvailableFeatures="$1" ActiveFeatures="$1"; }
why_says() { muster why "$JOB" | tr '\n' ' ' | grep -q "$1"; }

set_features old
submit alice -w n1 -n8
await_state "$JOB" RUNNING
submit bob -C old -n8
eventually 15 why_says 'were preempted for it' || fail "a preemption" "$(muster why "$JOB")"
must scontrol update NodeName=n1 State=DRAIN Reason=test
eventually 15 why_says 'out of service' || fail "a node that is out of service" "$(muster why "$JOB")"
must scontrol update NodeName=n1 State=RESUME
set_features new
await_reason "$JOB" BadConstraints
why_says 'can never start' || fail "that it can never start" "$(muster why "$JOB")"
