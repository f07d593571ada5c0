#!/bin/bash
# Work between two samples counts, and keeps a job from being called idle. gpu-library.c stands in for NVML.
# docs/internals/nodes.md#gpu-libraries
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "${GPU_SITE[@]}" SlurmctldParameters=muster_idle_gpu_warn=10,muster_idle_gpu_end=1
sed -i /^JobAcctGatherFrequency=/d "$SLURM_CONF"
add_gpus
set_load 1 0 1024
echo 1 >"$DIR/bursty-1"

submit alice -p gpu --gpus=1 --wrap 'sleep 60'
await_end "$JOB" 60
expect COMPLETED "$(job_state "$JOB")"
expect_near 20 "$(sacct -nP -j "$JOB.batch" -o TRESUsageInTot | grep -oP 'gpuutil=\K\d+')" 5 "the utilization"
