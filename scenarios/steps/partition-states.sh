#!/bin/bash
# A partition that is DOWN queues (PartitionDown), DRAIN and INACTIVE: running jobs go on, DRAIN refuses new ones,
# INACTIVE queues none to run.
# scontrol(1) update PartitionName State; slurm.conf(5) State.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -p short --wrap 'sleep 60')
await_state "$j" RUNNING
scontrol update partitionname=short state=down
k=$(new_job alice -p short --wrap 'sleep 60')
await_reason "$k" PartitionDown
expect "RUNNING down" "$(job_state "$j") $(sinfo -h -p short -o %a | sort -u)"
e() { as alice sbatch -p short --wrap true 2>&1 | tail -1; }
scontrol update partitionname=short state=drain
expect "sbatch: error: Batch job submission failed: Required partition not available (inactive or drain)" "$(e)" DRAIN
expect drain "$(sinfo -h -p short -o %a | sort -u)"
await_state "$k" RUNNING
scontrol update partitionname=short state=inactive
expect "sbatch: error: Batch job submission failed: Required partition not available (inactive or drain)" "$(e)" INACTIVE
expect inactive "$(sinfo -h -p short -o %a | sort -u)"
