#!/bin/bash
# A step, and a task that is bound, can open only its own GPUs.
# CUDA counts only those, so the variables name them from 0.
# cgroup.conf(5) ConstrainDevices; gres.html.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined

look='for i in 0 1; do true 2>/dev/null <'$DIR'/dev/gpu$i && printf "gpu$i "; done; echo "$CUDA_VISIBLE_DEVICES/$SLURM_STEP_GPUS"'
tasks() { as alice srun -Q -l -n2 "$@" sh -c "$look" | sort | xargs; }
expect "0: gpu0 gpu1 0/0 1: gpu0 gpu1 1/1" "$(tasks --gpus-per-task=1)" "without ConstrainDevices"
for plugin in $(cgroup_plugins); do
  confine CgroupPlugin="$plugin" ConstrainDevices=yes
  expect "/" "$(as alice srun sh -c "$look")" "$plugin"
  expect "gpu0 gpu1 0,1/0,1" "$(as alice srun --gres=gpu:2 sh -c "$look")" "$plugin"
  expect "0: gpu0 0/0 1: gpu1 0/0" "$(tasks --gpus-per-task=1)" "$plugin, a GPU for each task"
  expect "0: gpu1 0/0 1: gpu0 gpu1 0,1/0,1" "$(tasks --gres=gpu:2 --gpu-bind=mask_gpu:2,3)" "$plugin, masks"
  expect "0: gpu0 gpu1 0/0 1: gpu0 gpu1 1/1" "$(tasks --gpus-per-task=1 --gres-flags=allow-task-sharing)" "$plugin, sharing"
  submit bob --gres=gpu:1
  await_state $JOB RUNNING
  expect "gpu1 0/1" "$(as alice srun --gres=gpu:1 sh -c "$look")" "$plugin"
  cancel $JOB
done
