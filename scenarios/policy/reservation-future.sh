#!/bin/bash
# Before a reservation starts, jobs that end in time run on its nodes and longer ones wait; jobs for it wait with reason
# Reservation.
# reservations web page: 'only jobs that can complete by the reservation time will be initiated'
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now+5minutes duration=10 users=alice nodes=n1
expect INACTIVE "$(shown reservation r1 State)"
submit alice --reservation=r1 -t 3
A=$JOB
submit bob -w n1 -t 10
B=$JOB
await_reason $B "ReqNodeNotAvail, May be reserved for other job"
submit bob -w n1 -t 3
await_state $JOB RUNNING
await_reason $A Reservation
run scontrol update reservation=r1 starttime=now+1hour
expect "0:Reservation updated." "$RC:$OUT"
await_state $B RUNNING 30
expect PENDING "$(queued $A)" "job of the reservation"
