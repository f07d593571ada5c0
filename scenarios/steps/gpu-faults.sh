#!/bin/bash
# With muster_gpu_faults, a fatal Xid or a lost GPU sets the node to FAIL, and an error of an application does not. A
# library that hangs or crashes harms no job. A lost GPU is not given out again. gpu-library.c stands in for NVML.
# docs/operating/gpus.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "${GPU_SITE[@]}" SlurmctldParameters=muster_gpu_faults
add_gpus

echo 13 >"$DIR/xid"
await 15 '*Xid 13, which is not in muster_gpu_faults*' cat "$DIR/log/g1.out"
expect 'idle none' "$(gpu_node_state)" "after an error of an application"
await 15 muster-gpus library_users
echo 79 >"$DIR/xid"
await 15 'fail Xid 79 on GPU /dev/nvidia1' gpu_node_state
await 15 '' library_users
must scontrol update NodeName=g1 State=RESUME

touch "$DIR/driver-hangs"
must srun -p gpu --gpus=1 sleep 3
await 15 'idle none' gpu_node_state
submit alice -p gpu --gpus=1 --wrap 'sleep 600'
await_state "$JOB" RUNNING
mv "$DIR/driver-hangs" "$DIR/driver-crashes"
await 15 '*muster_gpu_faults*SIGABRT*' cat "$DIR/log/g1.out"
rm "$DIR/driver-crashes"
expect 'RUNNING mixed none' "$(job_state "$JOB") $(gpu_node_state)" "after a crash of the library"

echo 15 >"$DIR/handle-error-1"
await 15 'fail GPU /dev/nvidia1 is lost' gpu_node_state
run scontrol update NodeName=g1 State=RESUME
expect_match '1 .*GPU /dev/nvidia1 is lost.*' "$RC $ERR"
rm "$DIR/handle-error-1"
restart_gpu_node
eventually 15 scontrol update NodeName=g1 State=RESUME || wrong "the node cannot be resumed after its repair"
must srun -p gpu --gpus=1 true
