#!/bin/bash
# Flags PartitionTimeLimit and PartitionMaxNodes let jobs of a QOS pass the partition's MaxTime and MaxNodes; others are
# refused or wait.
# sacctmgr(1): Flags
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq flags=partitiontimelimit,partitionmaxnodes
add_partition pp Nodes=n[1-4] MaxTime=10 MaxNodes=1
add_account pa
add_user alice pa qos=normal,pq
submit alice -p pp -t 20
await_reason $JOB PartitionTimeLimit
submit alice -p pp -N2
await_reason $JOB PartitionNodeLimit
submit alice -p pp -t 20 -q pq
await_state $JOB RUNNING
submit alice -p pp -N2 -q pq
await_state $JOB RUNNING
