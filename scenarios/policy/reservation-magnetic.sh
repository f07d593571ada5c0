#!/bin/bash
# MAGNETIC: jobs that may use it do so without naming it. Others, and those that do not fit or would outlast it, run elsewhere.
# scontrol(1): MAGNETIC
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=30 users=alice nodes=n3 flags=magnetic
submit alice -t 40
await 15 "RUNNING n1 (null)" queued $JOB "%T %N %v"
submit alice -t 10
await 15 "RUNNING n3 r1" queued $JOB "%T %N %v"
expect r1 "$(shown job $JOB Reservation)"
expect $JOB "$(squeue -h -R r1 -o %i)"
submit bob -t 10
await 15 "RUNNING n1 (null)" queued $JOB "%T %N %v"
submit alice -N2 -t 10
await 15 "RUNNING (null)" queued $JOB "%T %v"
