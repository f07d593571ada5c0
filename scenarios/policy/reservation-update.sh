#!/bin/bash
# Users, nodes, duration and flags of a running reservation can be changed, its start can not.
# scontrol(1): RESERVATIONS; Flags+=, Users+=
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n2
update() {
  run scontrol update reservation=r1 "$@"
  expect "0:Reservation updated." "$RC:$OUT$ERR" "$* "
}
expect_refusal bob "Access denied to requested reservation" --reservation=r1
update users+=bob
expect alice,bob "$(shown reservation r1 Users)"
submit bob --hold --reservation=r1
update users-=alice
expect bob "$(shown reservation r1 Users)"
run scontrol update reservation=r1 Users+=alice Users-=bob
expect "1:scontrol: error: Parameter Users-=bob specified more than once" "$RC:$OUT$ERR"
update duration=20
expect 00:20:00 "$(shown reservation r1 Duration)"
update nodes=n2,n3
expect "n[2-3] 2 16" "$(shown reservation r1 Nodes) $(shown reservation r1 NodeCnt) $(shown reservation r1 CoreCnt)"
update nodes+=n1
update 'nodes-=n[1-2]'
expect n3 "$(shown reservation r1 Nodes)"
update 'nodes=+n[1-2],-n1'
expect "n[2-3]" "$(shown reservation r1 Nodes)"
expect_part 'Invalid node name' "$(words scontrol update reservation=r1 'nodes-=n[2-3]')" "no node is left"
update flags+=maint
expect MAINT,SPEC_NODES "$(shown reservation r1 Flags)"
await 10 maint sinfo -h -p main -n n3 -o %t
update users= accounts=pa
expect "(null) pa" "$(shown reservation r1 Users) $(shown reservation r1 Accounts)"
run scontrol update reservation=r1 starttime=now+1hour
expect 1 $RC "exit code"
expect_part "Error updating the reservation: Reservation already started" "$OUT$ERR"
run scontrol update reservation=nosuch duration=20
expect 1 $RC "exit code"
expect_part "Error updating the reservation: Requested reservation is invalid" "$OUT$ERR"
