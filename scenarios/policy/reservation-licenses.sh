#!/bin/bash
# ANY_NODES reserves licences without nodes: others can use only what is left; jobs of the reservation run anywhere.
# scontrol(1): ANY_NODES, Licenses
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

expect_part matlab "$(scontrol show licenses)"
add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=10 users=alice licenses=matlab:3 flags=any_nodes
expect "matlab:3 (null) 0" "$(shown reservation r1 Licenses) $(shown reservation r1 Nodes) $(shown reservation r1 NodeCnt)"
expect_part "Total=4 Used=0 Free=4 Reserved=3 Remote=no" "$(scontrol show licenses matlab)"
submit bob -L matlab:2
await_reason $JOB Licenses
submit bob -L matlab:1
await_state $JOB RUNNING
submit alice --reservation=r1 -L matlab:3
await_state $JOB RUNNING
run scontrol create reservation=r2 starttime=now duration=10 users=alice licenses=matlab:9 flags=any_nodes
expect 1 $RC "exit code"
expect_part "Error creating the reservation: Invalid license specification" "$OUT$ERR"
add_reservation r3 starttime=now duration=10 users=alice licenses=matlab:1 flags=license_only nodecnt=0 partition=main
expect "(null) 0" "$(shown reservation r3 Nodes) $(shown reservation r3 NodeCnt)"
must scontrol update reservation=r3 nodecnt=0
expect 0 "$(shown reservation r3 NodeCnt)"
