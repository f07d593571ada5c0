#!/bin/bash
# Flags OVERLAP and MAINT allow nodes that are already reserved; while a MAINT reservation runs, jobs of the others
# wait: 'Reserved for maintenance'.
# reservations web page: Overlapping Reservations
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n1
add_reservation r2 starttime=now duration=5 users=bob nodes=n1 flags=overlap
expect OVERLAP,SPEC_NODES "$(shown reservation r2 Flags)"
add_reservation r3 starttime=now duration=5 users=root nodes=ALL flags=maint
expect "MAINT,SPEC_NODES,ALL_NODES n[1-4]" "$(shown reservation r3 Flags) $(shown reservation r3 Nodes)"
await 10 maint sinfo -h -p main -o %t
submit alice --reservation=r1
await_reason $JOB "ReqNodeNotAvail, Reserved for maintenance"
submit bob
await_reason $JOB "ReqNodeNotAvail, Reserved for maintenance"
scontrol delete reservation=r3
await_state $JOB RUNNING 30
