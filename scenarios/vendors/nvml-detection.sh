#!/bin/bash
# A job gets its GPU's number in the library's order. AutoDetect finds GPUs whose driver comes late,
# and keeps them if the library crashes or hangs at a restart. gpu-library.c stands in for NVML.
# docs/internals/nodes.md#gpu-libraries
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "${GPU_SITE[@]}"
touch "$DIR/swapped"
add_gpus
usage() { sstat -nP -j "$JOB.batch" -o TRESUsageInTot; }

# The library counts /dev/nvidia1 second.
set_load 1 0 0
set_load 2 100 1024
# shellcheck disable=SC2016 # the task expands them
sees() { CUDA_VISIBLE_DEVICES=0 CUDA_DEVICE_ORDER=FASTEST_FIRST srun -Q -p gpu "$@" sh -c 'echo "$SLURM_STEP_GPUS:$CUDA_VISIBLE_DEVICES:$CUDA_DEVICE_ORDER"'; }
expect 0:1:PCI_BUS_ID "$(sees --gpus=1)"
expect '0:1:PCI_BUS_ID / 1:0:PCI_BUS_ID' "$(sees -n2 --gpus-per-task=1 | sort | one_line)"
expect ::FASTEST_FIRST "$(sees)" "a job without GPUs"

sed -i 's/^NodeName=g1 .*/NodeName=g1 AutoDetect=nvml/' "$DIR/etc/gres.conf"
must scontrol reconfigure
echo 9 >"$DIR/init-error"
restart_gpu_node
await 30 'drained gres/gpu count*' gpu_node_state
await 30 '*AutoDetect: *the driver is not loaded*' gpu_findings
rm "$DIR/init-error"
await 30 'idle none' gpu_node_state
submit alice -p gpu --gpus=1 --wrap 'sleep 3600'
await 30 '*gres/gpuutil=100*' usage

for fault in crashes:SIGABRT 'hangs:has not answered'; do
  touch "$DIR/driver-${fault%:*}"
  restart_gpu_node
  await 30 "*AutoDetect: *${fault#*:}*" gpu_findings
  expect 'RUNNING mixed none' "$(job_state "$JOB") $(gpu_node_state)" "a library that ${fault%:*} at the start"
  rm "$DIR/driver-${fault%:*}"
done
echo 18 >"$DIR/init-error"
restart_gpu_node
await 30 '*AutoDetect: *version*' gpu_findings
expect 'RUNNING mixed none' "$(job_state "$JOB") $(gpu_node_state)" "a library of another version than the driver"
rm "$DIR/init-error"
await 30 '' gpu_findings

# A child that hangs ends with its daemon.
touch "$DIR/driver-hangs"
await 30 muster-gpus library_users
kill -KILL "$(<"$DIR/run/g1.pid")"
await 30 '' library_users
