#!/bin/bash
# A change of defaults, weights, nodes, tracked resources or accounts alters nothing that sacct shows of an ended run.
# docs/operating/accounts.md: Past jobs
. "$(dirname "$0")/../lib/scenario.sh"
need jq
start_site policy AccountingStorageTRES=gres/gpu,license/matlab "PartitionName=billed Nodes=ALL TRESBillingWeights=CPU=2"

past() {
  sacct -DnP -j "$jobs" -o all
  sacct -D -j "$jobs" --json | jq -S .jobs
}
# expect_same WHAT
expect_same() { expect "" "$(diff <(echo "$before") <(past))" "$1"; }
# reconfigure SCRIPT OF SED
reconfigure() { sed -i "$1" "$SLURM_CONF" && must scontrol reconfigure; }

add_qos high
add_account physics
add_user alice physics qos=normal,high
submit alice --wait -p billed -q high -c4 --gres=gpu:1 -L matlab --wrap 'srun true' && ran=$JOB
submit alice -H -p billed -n12 && cancel "$JOB"
jobs=$ran,$JOB
await 15 '' squeue -h
expect "400M|billing=8,cpu=4,gres/gpu=1,license/matlab=1,mem=400M,node=1" "$(sacct -nXP -j "$ran" -o ReqMem,ReqTRES)"
before=$(past)

# The jobs are still in memory.
reconfigure 's/^DefMemPerCPU=100/DefMemPerCPU=700/; s/Weights=CPU=2/Weights=CPU=7/'
expect_same "other defaults and weights"
reconfigure 's/^AccountingStorageTRES=.*/AccountingStorageTRES=license\/matlab/'
expect_same "other tracked resources"
reconfigure 's/CoresPerSocket=8 ThreadsPerCore=1/CoresPerSocket=8 ThreadsPerCore=2/; /^PartitionName=billed/d'
expect_same "other nodes and partitions"
manage delete user alice
manage delete qos high
expect_same "deleted association and QOS"

# They are only on disk.
echo MinJobAge=2 >>"$SLURM_CONF"
must scontrol reconfigure
await 30 '' squeue -h -t all
expect_same "after MinJobAge"
