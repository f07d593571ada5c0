#!/bin/bash
# A higher PriorityTier comes before a higher priority.
# slurm.conf(5): PriorityTier
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_partition p1 Nodes=n1 PriorityTier=1
add_partition p2 Nodes=n1 PriorityTier=2
submit bob -p p1 -n8
FIRST=$JOB
await_state $FIRST RUNNING
submit alice -p p1 -n8
LOW=$JOB
submit alice -p p2 -n8 --nice=1000000
cancel $FIRST
await_state $JOB RUNNING
expect PENDING "$(queued $LOW)"
