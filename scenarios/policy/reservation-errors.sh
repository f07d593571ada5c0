#!/bin/bash
# What a reservation must have, and the words for each refusal (exit 1).
# scontrol(1): RESERVATIONS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n2
expect_error() {
  local w=$1
  shift
  run scontrol create reservation="$@"
  expect 1 "$RC" "$* exit code "
  expect_part "$w" "$ERR$OUT"
}
expect_error "Error creating the reservation: Duplicate reservation name" r1 starttime=now duration=10 users=alice nodes=n3
expect_error "Error creating the reservation: Requested reservation overlaps with another reservation" r2 starttime=now duration=10 users=alice nodes=n2
expect_error "Either Users/Groups, AllowedPartitions, QOS and/or Accounts must be specified.  No reservation created." r2 starttime=now duration=10 nodes=n3
expect_error "An end time or duration must be given.  No reservation created." r2 starttime=now users=alice nodes=n3
expect_error "A start time must be given.  No reservation created." r2 duration=10 users=alice nodes=n3
expect_error "CoreCnt, Nodes, NodeCnt, BurstBuffer, Licenses or Watts must be specified.  No reservation created." r2 starttime=now duration=10 users=alice
expect_error "Users and Groups are mutually exclusive." r2 starttime=now duration=10 users=alice groups=bob nodes=n3
expect_error "Error creating the reservation: Invalid user id" r2 starttime=now duration=10 users=nosuch nodes=n3
expect_error "Error creating the reservation: Invalid account or account/partition combination specified" r2 starttime=now duration=10 users=carol nodes=n3 # a user without an association
expect_error "Error creating the reservation: Invalid account or account/partition combination specified" r2 starttime=now duration=10 accounts=nosuch nodes=n3
expect_error "Error creating the reservation: Invalid node name specified" r2 starttime=now duration=10 users=alice nodes=nosuch
expect_error "Error creating the reservation: Invalid partition name specified" r2 starttime=now duration=10 users=alice nodes=n3 partition=nosuch
expect_error "Error creating the reservation: Invalid time specified" r2 starttime=now-2hours duration=10 users=alice nodes=n3
expect_error "Error parsing flags bogus.  No reservation created." r2 starttime=now duration=10 users=alice nodes=n3 flags=bogus
run scontrol delete reservation=nosuch
expect 1 $RC "exit code"
expect_part "Requested reservation is invalid" "$OUT$ERR"
run as alice scontrol create reservation=r2 starttime=now duration=10 users=alice nodes=n3
expect 1 $RC "a plain user's create: exit code "
