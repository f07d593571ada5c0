#!/bin/bash
# An account of a reservation stands for those below it. Operators manage reservations, and with USER_DELETE its users
# may delete it.
# scontrol(1): Accounts, USER_DELETE
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa,pc
add_account pb parent=pa
add_user alice pb
add_user bob pc adminlevel=operator
add_user carol pc
must as bob scontrol create reservation=r1 starttime=now duration=30 accounts=pa nodecnt=1 flags=daily
must as bob scontrol create reservation=r2 starttime=now duration=30 accounts=-pa nodecnt=1
expect_refusal alice "Access denied to requested reservation" --reservation=r2
submit alice --reservation=r1
await_state $JOB RUNNING
cancel $JOB
must as bob scontrol update reservation=r1 flags=user_delete duration+=10
expect "DAILY,USER_DELETE 00:40:00" "$(shown reservation r1 Flags) $(shown reservation r1 Duration)"
run as carol scontrol delete reservation=r1
expect_part "Invalid user id" "$ERR"
must as alice scontrol delete reservation=r1
run scontrol update reservation=r2 groups=nosuch
expect_part "Invalid group id" "$ERR"
must as bob scontrol delete reservation=r2
