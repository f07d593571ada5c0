#!/bin/bash
# squeue --priority shows a waiting job with the priority that sprio gives it in each of its partitions.
# squeue(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain PriorityType=priority/multifactor PriorityWeightPartition=1000 \
  'PartitionName=low Nodes=n1 PriorityJobFactor=1' 'PartitionName=high Nodes=n1 PriorityJobFactor=4'

await_state "$(new_job alice -p low --exclusive --wrap 'sleep 1000')" RUNNING
j=$(new_job alice -p low,high --wrap true)
expect "high 1000 low 250" "$(squeue -h --priority -j "$j" -o '%P %Q' | sort | xargs)"
