#!/bin/bash
# A batch script with --gres=gpu:2 sees both GPUs; SLURM_JOB_GPUS has the global ids, SLURM_GPUS_ON_NODE the count.
# Without GPUs, CUDA is told of none.
# gres.html; sbatch(1) SLURM_JOB_GPUS, SLURM_GPUS_ON_NODE.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --gres=gpu:2 -o out --wrap 'echo "$CUDA_VISIBLE_DEVICES|$GPU_DEVICE_ORDINAL|$ROCR_VISIBLE_DEVICES|$ZE_AFFINITY_MASK|$SLURM_JOB_GPUS|$SLURM_GPUS_ON_NODE|$SLURM_STEP_GPUS|$SLURM_GPUS"')
await_end "$j"
expect "0,1|0,1|0,1|0,1|0,1|2||" "$(cat out)" "batch"
j=$(CUDA_VISIBLE_DEVICES=0 new_job alice -o out2 --wrap 'env | grep -E "CUDA|GPU" ; srun --quiet env | grep -E "CUDA|GPU"')
await_end "$j"
expect "CUDA_VISIBLE_DEVICES=~CUDA_VISIBLE_DEVICES=~" "$(tr '\n' '~' <out2)" "without GPUs"
expect "gres/gpu:2" "$(shown job "$(new_job alice --hold --gres=gpu:2 --wrap true)" TresPerNode)" "TresPerNode"
