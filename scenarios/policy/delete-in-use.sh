#!/bin/bash
# What a job needs cannot be deleted. An association for a partition holds for that partition alone.
# sacctmgr(1): delete, SPECIFICATIONS FOR USERS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa partition=high
expect_refusal alice "Invalid account or account/partition combination specified" -p main
add_user alice pa partition=main
submit alice -p high --hold
for what in "account pa" "user alice" "user alice account=pa partition=high"; do
  run sacctmgr -i delete $what
  expect 1 $RC "delete $what"
  expect_part " Error with request: Job(s) active, cancel job(s) before remove
  JobID = $JOB " "$ERR"
done
manage delete user alice account=pa partition=main
cancel $JOB
manage delete user alice account=pa
expect_part " Deleting users (No Associations)..." "$OUT"
