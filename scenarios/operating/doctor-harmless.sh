#!/bin/bash
# `muster doctor` preempts no job, and passes nodes whose TmpFS has their name.
# Muster's own: docs/operating/monitor.md
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { mkdir -p "$DIR"/scratch/n{1..4}; }
start_site plain TmpFS=/run/scenario/scratch/%n PreemptType=preempt/partition_prio PreemptMode=CANCEL \
  'PartitionName=urgent Nodes=n[1-4] PriorityTier=5'

# n4 has free CPUs, but too little memory for a test job.
must new_job alice -w n4 --mem=7950 --wrap 'sleep 300'
await 20 R squeue -ho %t
run muster doctor
expect '' "$(grep TmpFS <<<"$OUT")" "findings about TmpFS"
expect_part 'n[1-3]: a test job has run' "$OUT"
expect R "$(squeue -u alice -ho %t)" "the job of the lower tier"
