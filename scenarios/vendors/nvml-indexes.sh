#!/bin/bash
# AutoDetect finds other GPUs after a restart of the daemon. A running job keeps its GPU.
# docs/internals/nodes.md#gpu-libraries
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "${GPU_SITE[@]}"
add_gpus
sed -i 's/^NodeName=g1 .*/NodeName=g1 AutoDetect=nvml\nNodeName=g1 Name=gpu Flags=env_uuid/' "$DIR/etc/gres.conf"
must scontrol reconfigure
await 30 GPU-3,GPU-2 srun -Q -p gpu --gpus=2 printenv CUDA_VISIBLE_DEVICES
gpu_of() { as alice srun -Q --jobid "$1" --overlap printenv CUDA_VISIBLE_DEVICES; }

# The GPU of the first job is lost.
submit alice -p gpu --gpus=1 --mem=100 --wrap 'sleep 3600'
first=$JOB
await_state "$first" RUNNING
submit alice -p gpu --gpus=1 --mem=100 --wrap 'sleep 3600'
await_state "$JOB" RUNNING
expect 'GPU-3 GPU-2' "$(gpu_of "$first") $(gpu_of "$JOB")" "the GPUs of both jobs"
echo 15 >"$DIR/handle-error-1"
restart_gpu_node
await 30 'draining gres/gpu count*' gpu_node_state
expect 'GPU-3 GPU-2' "$(gpu_of "$first") $(gpu_of "$JOB")" "the GPUs of both jobs after the restart"

# The GPU is repaired, and the library needs more time than the start of the daemon gives it.
rm "$DIR/handle-error-1"
touch "$DIR/driver-hangs"
restart_gpu_node
await 30 '*AutoDetect: *has not answered*' gpu_findings
rm "$DIR/driver-hangs"
await 30 'mixed none' gpu_node_state
expect 'GPU-3 GPU-2' "$(gpu_of "$first") $(gpu_of "$JOB")" "the GPUs of both jobs after the repair"
