#!/bin/bash
# A waiting job without a time limit of its own follows MaxWall and MaxTime. A running job keeps its limit.
# resource limits web page: Hierarchy
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos hour maxwall=60
add_account pa qos=hour
add_user alice pa
must scontrol create partitionname=open nodes='n[1-4]' maxtime=100
submit alice -p open
RUNS=$JOB
await_state "$RUNS" RUNNING
submit alice -p open --hold
manage modify qos hour set maxwall=30
await 10 30:00 squeue -h -j "$JOB" -o %l
must scontrol update partitionname=open maxtime=20
await 10 20:00 squeue -h -j "$JOB" -o %l
must scontrol release "$JOB"
await_state "$JOB" RUNNING
expect 1:00:00 "$(squeue -h -j "$RUNS" -o %l)" "the limit of the running job"

# An operator's time limit is an exception to both limits.
submit alice -p open --hold
must scontrol update job "$JOB" timelimit=90
must scontrol release "$JOB"
await_state "$JOB" RUNNING
expect 1:30:00 "$(squeue -h -j "$JOB" -o %l)"
