#!/bin/bash
# Without cgroups, OverMemoryKill ends a step that a sample finds above its limit. Its user cannot turn the samples off.
# slurm.conf(5) JobAcctGatherParams; srun(1) --acctg-freq.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps JobAcctGatherParams=OverMemoryKill

run as alice srun --mem=30 --acctg-freq=task=0 true
expect "srun: error: Unable to allocate resources: Invalid accounting frequency requested" "$ERR"

run as alice salloc --mem=30 srun --acctg-freq=task=0 sh -c 'echo $SLURM_JOB_ID; dd if=/dev/zero bs=60M count=1 | sleep 60'
expect_match ".*StepId=$OUT.0 exceeded memory limit \([0-9]+ > 31457280\), being killed.*" "$ERR"
await 15 OUT_OF_MEMORY sacct -nP -j "$OUT.0" -o State

run as alice srun --mem=30 sh -c '(setsid sh -c "dd if=/dev/zero bs=60M count=1 | sleep 60" &); sleep 60'
expect_part "exceeded memory limit" "$ERR"
