#!/bin/bash
# Partition preemption: jobs of a higher PriorityTier preempt as the victim's partition says: REQUEUE, CANCEL or OFF;
# equal tiers do not.
# slurm.conf(5): PreemptType=preempt/partition_prio, PreemptMode, PriorityTier
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa
add_user alice pa
add_user bob pa
add_partition pl Nodes=n1 PriorityTier=2
add_partition ph Nodes=n1 PriorityTier=5
add_partition pe Nodes=n1 PriorityTier=2
expect_part "PreemptMode=REQUEUE" "$(scontrol show partition pl)"
compete() {
  scontrol update PartitionName=pl PreemptMode=$1
  submit alice -p pl -n8
  V=$JOB
  await_state $V RUNNING
  submit bob -p ${2:-ph} -n8
}
compete REQUEUE
await_state $JOB RUNNING 30
await_reason $V BeginTime
cancel_all
compete CANCEL
await_state $JOB RUNNING 30
await_state $V PREEMPTED
cancel_all
compete OFF
await_reason $JOB Resources
sleep 3
expect RUNNING "$(queued $V)" "victim with PreemptMode=OFF"
cancel_all
compete CANCEL pe
await_reason $JOB Resources
sleep 3
expect RUNNING "$(queued $V)" "job of an equal tier"
