#!/bin/bash
# A step can open only its own GPUs. CUDA counts only those, so the variables name them from 0.
# cgroup.conf(5) ConstrainDevices; gres.html.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined

look='for i in 0 1; do true 2>/dev/null <'$DIR'/dev/gpu$i && printf "gpu$i "; done; echo "$CUDA_VISIBLE_DEVICES/$SLURM_STEP_GPUS"'
for plugin in $(cgroup_plugins); do
  confine CgroupPlugin="$plugin" ConstrainDevices=yes
  expect "/" "$(as alice srun sh -c "$look")" "$plugin"
  expect "gpu0 gpu1 0,1/0,1" "$(as alice srun --gres=gpu:2 sh -c "$look")" "$plugin"
  submit bob --gres=gpu:1
  await_state $JOB RUNNING
  expect "gpu1 0/1" "$(as alice srun --gres=gpu:1 sh -c "$look")" "$plugin"
  cancel $JOB
done
