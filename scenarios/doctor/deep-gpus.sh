#!/bin/bash
# `muster doctor --deep` finds a task that gets another GPU than its own, and a load that is not measured.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
. "$(dirname "$0")/../lib/gpus.sh"
start_site plain "$PLANTING" "${GPU_SITE[@]}" JobAcctGatherFrequency=30
add_gpus
must cc -shared -fPIC -o "$DIR/driver/libcuda.so.1" "$SCENARIOS/doctor/cuda.c"
must mount -t tmpfs driver /proc/driver
for minor in 1 2; do
  mkdir -p /proc/driver/nvidia/gpus/$minor
  printf 'GPU UUID: \t GPU-00000000-0000-0000-0000-%012d\nDevice Minor: \t %d\n' $minor $minor \
    >/proc/driver/nvidia/gpus/$minor/information
done

plant g1 <<<"export LD_LIBRARY_PATH=$DIR/driver"
deep 0 g1
found 'ok gpus g1: a task sees exactly its GPU, by UUID'
found 'ok gpus g1: the load of a GPU reaches sstat'

# Alice has GPU 0. A task that is led to it must not put load on it.
submit alice -p gpu --gres=gpu:1
await_state "$JOB" RUNNING
rm "$DIR"/load-?
plant g1 <<<"export LD_LIBRARY_PATH=$DIR/driver CUDA_VISIBLE_DEVICES=0"
deep 1 g1
found 'FAILED gpus g1: a task with GPU 1 should see the UUID'
found 'skipped gpus g1: not tried: 1 of its GPUs'
[ ! -e "$DIR/load-1" ] || wrong "the GPU of another job was used"

plant g1 <<<"export LD_LIBRARY_PATH=$DIR/driver HIDES_LOAD=1"
deep 1 g1
found 'FAILED gpus g1: the load of GPU 1 does not reach sstat'
