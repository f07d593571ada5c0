#!/bin/bash
# Which GPUs a job holds is shown by scontrol show job -d (GRES=gpu:N(IDX:i)) and by show node -d (GresUsed); AllocTRES
# counts them.
# scontrol(1) show job -d; gres.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -w n1 --gres=gpu:1 --wrap 'sleep 60')
await_state "$j" RUNNING
expect_part "GRES=gpu:1(IDX:0)" "$(scontrol show job -d "$j")"
expect_match ".*GresUsed=gpu:(\(null\):)?1\(IDX:0\).*" "$(scontrol show node n1 -d | tr '\n' ' ')"
expect_part "gres/gpu=1" "$(scontrol show node n1 | grep AllocTRES)"
expect "gres/gpu:1" "$(squeue -h -j "$j" -o %b)" "squeue %b"
k=$(new_job alice -w n1 --gres=gpu:2 --wrap 'sleep 60')
await_reason "$k" Resources
scancel "$j"
await_state "$k" RUNNING
