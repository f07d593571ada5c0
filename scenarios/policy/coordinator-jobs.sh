#!/bin/bash
# A coordinator suspends, holds, requeues and cancels the jobs below the account, and no others.
# scontrol(1), scancel(1): AUTHORIZATION
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa,other
add_account pb parent=pa
add_user alice pa
add_user bob pb,other
manage add coordinator account=pa names=alice
submit bob -A other
outside=$JOB
submit bob -A pb
await_state $JOB RUNNING

must as alice scontrol suspend $JOB
await_state $JOB SUSPENDED
must as alice scontrol resume $JOB
await_state $JOB RUNNING
run as alice scontrol suspend $outside
expect_part "Access/permission denied" "$OUT$ERR"
must as alice scontrol requeuehold $JOB
await_state $JOB PENDING
run as alice scontrol update job $JOB stdout=/tmp/other
expect_part "Access/permission denied" "$ERR"
must as alice scontrol release $JOB
run as alice scontrol hold $outside
expect 1 $RC
run as alice scancel $outside
expect_part "Access/permission denied" "$ERR"
run as alice scancel -u bob
expect_part "job id $outside: Access/permission denied" "$ERR"
await_state $JOB CANCELLED
expect RUNNING "$(job_state $outside)"
