#!/bin/bash
# A direct srun with --gpus-per-task=1 gives each task its own GPU; with --gres all tasks of a node see all of its GPUs.
# srun(1) --gpus-per-task, --gpu-bind; gres.html. SLURM_STEP_GPUS has what the task sees, SLURM_GPUS_ON_NODE what the
# step has.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

g='echo $SLURM_PROCID:$SLURMD_NODENAME:$CUDA_VISIBLE_DEVICES:$SLURM_STEP_GPUS:$SLURM_GPUS_ON_NODE'
expect "0:n1:0:0:2 1:n1:1:1:2 2:n2:0:0:1 " "$(srun --gpus-per-task=1 -n3 bash -c "$g" | sort | tr '\n' ' ')" "--gpus-per-task=1"
eventually 15 is_idle
expect "0:n1:0,1:0,1:2 1:n1:0,1:0,1:2 " "$(srun --gres=gpu:2 -n2 bash -c "$g" | sort | tr '\n' ' ')" "--gres=gpu:2"
eventually 15 is_idle
expect "0:n1::: " "$(srun -n1 bash -c "$g" | sort | tr '\n' ' ')" "none"
