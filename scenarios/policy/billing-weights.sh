#!/bin/bash
# Billing is the weighted sum of the resources, or their largest part. Limits count it like any resource.
# slurm.conf(5): TRESBillingWeights, PriorityFlags
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos "PartitionName=p1 Nodes=ALL TRESBillingWeights=CPU=1,Mem=2G,GRES/gpu=5" PriorityFlags=FAIR_TREE

add_account pa grptres=billing=25
add_user alice pa

# billed FLAG BILLING
billed() {
  sed -i "s/^PriorityFlags=.*/PriorityFlags=$1/" "$SLURM_CONF"
  must scontrol reconfigure
  submit alice -p p1 -n2 --mem=2G --gres=gpu:1
  await_state $JOB RUNNING
  expect "cpu=2,mem=2G,node=1,billing=$2,gres/gpu=1" "$(shown job $JOB AllocTRES)"
  expect "billing=$2,cpu=2,gres/gpu=1,mem=2G,node=1" "$(sacct -nXP -j $JOB -o alloctres)"
}
billed FAIR_TREE 11
billed MAX_TRES 5
billed MAX_TRES_GRES 9
submit alice
await_reason $JOB AssocGrpBilling
add_partition p2 Nodes=ALL TRESBillingWeights=CPU=2.5
submit root -p p2 -n3
await 15 '*billing=7' shown job $JOB AllocTRES
