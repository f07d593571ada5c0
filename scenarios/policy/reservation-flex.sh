#!/bin/bash
# FLEX: its jobs may start before it and use other nodes too. They take its nodes first.
# scontrol(1): FLEX
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now+1hour duration=10 users=alice nodes=n3 flags=flex
expect FLEX,SPEC_NODES "$(shown reservation r1 Flags)"
submit alice --reservation=r1 -t 120
await 15 "RUNNING n3 r1" queued $JOB "%T %N %v"
submit alice --reservation=r1 -N2
await_state $JOB RUNNING
