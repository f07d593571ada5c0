#!/bin/bash
# `muster doctor --deep` passes a healthy, busy cluster ten times, and ends no job, although its partition may preempt.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
start_site plain PreemptType=preempt/partition_prio PreemptMode=CANCEL SlurmctldParameters=muster_suspect_nodes \
  'PartitionName=urgent Nodes=n[1-4] PriorityTier=5'
# The mark of a test job has to pass a filter.
echo JobSubmitPlugins=lua >>"$SLURM_CONF"
write_for_node job_submit.lua 'function slurm_job_modify() return slurm.SUCCESS end' \
  'function slurm_job_submit(job) job.comment = "seen"; return slurm.SUCCESS end'

# n3 is full. n4 seems to have room, but a test job would have to preempt for its memory.
must new_job alice -w 'n[1-2]' -N2 --wrap 'srun sleep 3000'
must new_job alice -w n3 -c4 --wrap 'sleep 3000'
must new_job alice -w n4 --mem=7900 --wrap 'sleep 3000'
await 20 'R R R' words squeue -ho %t
until [ -e over ]; do as bob srun -Q -x 'n[3-4]' sleep 1 || echo failed; done >short-jobs 2>&1 &
stream=$!

deep 0 --user carol
found 'skipped jobs n3: not tried: it is busy'
found 'skipped jobs n4: not tried: the test job has to wait'
for _ in {2..10}; do
  deep 0 'n[1-3]' --user carol
  found 'ok steps n[1-2]:'
done
touch over
wait $stream
expect '' "$(cat short-jobs)" "the short jobs"
expect 'R R R' "$(words squeue -u alice -ho %t)" "the long jobs"
