#!/bin/bash
# A node with a running job can not be reserved before the job's end, unless with flag IGNORE_JOBS; the job then goes
# on.
# scontrol(1): IGNORE_JOBS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
submit bob -w n1 -t 10
A=$JOB
await_state $A RUNNING
run scontrol create reservation=r1 starttime=now duration=10 users=alice nodes=n1
expect 1 $RC "exit code"
expect_part "Error creating the reservation: Requested nodes are busy" "$OUT$ERR"
add_reservation r2 starttime=now+11minutes duration=10 users=alice nodes=n1
add_reservation r3 starttime=now duration=10 users=alice nodes=n1 flags=ignore_jobs
expect IGNORE_JOBS,SPEC_NODES "$(shown reservation r3 Flags)"
sleep 2
expect RUNNING "$(queued $A)"
