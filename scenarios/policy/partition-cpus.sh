#!/bin/bash
# MaxCPUsPerNode caps what all jobs of a partition use on a node; the rest stays for other partitions.
# slurm.conf(5): MaxCPUsPerNode
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_partition pp Nodes=n1 MaxCPUsPerNode=3
submit alice -p pp -n4
await_reason $JOB PartitionConfig
submit alice -p pp -n2
await_state $JOB RUNNING
submit alice -p pp -n2
await_reason $JOB Resources
submit alice -p pp -n1
await_state $JOB RUNNING
submit alice -w n1 -N1 -n5
await_state $JOB RUNNING
