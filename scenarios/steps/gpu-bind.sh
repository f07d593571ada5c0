#!/bin/bash
# --gpu-bind=single:N and per_task:N deal the GPUs to the tasks; map_gpu and mask_gpu name them; none leaves the
# variables unset.
# srun(1) --gpu-bind.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

g='echo $SLURM_PROCID:$CUDA_VISIBLE_DEVICES'
cat >x <<X
try() { srun "\$@" bash -c '$g' 2>>err | sort | tr '\n' ' '; echo; }
try --gpu-bind=single:1; try --gpu-bind=per_task:1; try --gpu-bind=map_gpu:1,0; try --gpu-bind=mask_gpu:0x3,0x1; try --gpu-bind=none; try
X
salloc -Q -w n1 -n2 --gres=gpu:2 bash x >out 2>&1
expect "0:0 1:1 ~0:0 1:1 ~0:1 1:0 ~0:0,1 1:0 ~0:0,1 1:0,1 ~0:0,1 1:0,1 ~" "$(tr '\n' '~' <out)"
srun --gres=gpu:1 --gpu-bind=bogus true >out 2>&1
expect_match "[1-9][0-9]*" $? "exit code of a bad word"
expect "srun: error: Invalid --gpu-bind argument: bogus" "$(head -1 out)"
eventually 15 is_idle
submit alice -N1 -n2 -c2 --gres=gpu:2 --gres-flags=enforce-binding
await 15 '*CPU_IDs=0-1,4-5 *' scontrol -d show job "$JOB"
