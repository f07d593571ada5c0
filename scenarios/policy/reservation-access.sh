#!/bin/bash
# Users, accounts and groups say who may use a reservation; users and accounts together must both match; a leading '-'
# excludes.
# scontrol(1): Users=, Accounts=, Groups=
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb
add_user alice pa
add_user bob pb
add_user carol pa
reserve() { add_reservation $1 starttime=now duration=10 nodes=$2 "$3" ${4:+"$4"}; }
ok() { submit $2 --hold --reservation=$1; }
no() { expect_refusal $2 "Access denied to requested reservation" --reservation=$1; }
reserve r1 n1 accounts=pa
ok r1 alice
no r1 bob
reserve r2 n2 accounts=pa users=alice
ok r2 alice
no r2 carol
no r2 bob
reserve r3 n3 users=-alice
expect -alice "$(shown reservation r3 Users)"
no r3 alice
ok r3 bob
reserve r4 n4 groups=bob
expect bob "$(shown reservation r4 Groups)"
no r4 alice
ok r4 bob
