#!/bin/bash
# A job waits while its user lacks its QOS, and running jobs go on. A QOS with jobs cannot be deleted.
# sacctmgr(1): QosLevel; squeue(1): InvalidQOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos small
add_account pa qos=normal,small
add_user alice pa
submit alice -q small
RUNS=$JOB
await_state "$RUNS" RUNNING
submit alice -q small --hold
manage modify account pa set qos=normal
must scontrol release "$JOB"
await_reason "$JOB" InvalidQOS
expect_part "may no longer use the job's QOS (InvalidQOS)" "$(muster why "$JOB")"
await_state "$RUNS" RUNNING

run sacctmgr -i delete qos small
expect 1 "$RC" "exit code"
expect_part " Error with request: Job(s) active, cancel job(s) before remove
 JobID = $RUNS " "$ERR"

manage modify account pa set qos+=small
await_state "$JOB" RUNNING
cancel_all
manage delete qos small
