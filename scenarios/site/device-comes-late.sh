#!/bin/bash
# The file of a GPU appears after the daemon has started. The node returns to service without a restart.
. "$(dirname "$0")/lib/test.sh"
configure_gpu

must_on n1 'mv /dev/gpu0 /dev/late; systemctl restart muster-noded'
await 100 '*gpu*' node_reason n1
must_on n1 'mv /dev/late /dev/gpu0'
await_node n1 idle
expect 0 "$(as alice srun -Q -w n1 --gpus 1 printenv CUDA_VISIBLE_DEVICES 2>&1)"
