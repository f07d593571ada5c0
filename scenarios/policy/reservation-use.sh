#!/bin/bash
# Only jobs that name the reservation run on its nodes; others wait for them; a reservation in use can not be deleted.
# reservations web page: Reservation Use, Reservation Deletion
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n2
submit alice --reservation=r1
A=$JOB
await_state $A RUNNING
expect "n2 r1" "$(queued $A '%N %v')"
submit bob -w n2
B=$JOB
await_reason $B "ReqNodeNotAvail, May be reserved for other job"
submit alice -w n2
await_reason $JOB "ReqNodeNotAvail, May be reserved for other job"
expect_refusal bob "Access denied to requested reservation" --reservation=r1
expect_refusal alice "Requested reservation is invalid" --reservation=nosuch
expect_refusal alice "Requested node configuration is not available" --reservation=r1 -w n3
expect_refusal alice "Requested node configuration is not available" --reservation=r1 -N2
run scontrol delete reservation=r1
expect 1 $RC "exit code"
expect_part "Requested reservation is in use" "$OUT$ERR"
cancel $A
run scontrol delete reservation=r1
expect 0 $RC "exit code"
await_state $B RUNNING 30
