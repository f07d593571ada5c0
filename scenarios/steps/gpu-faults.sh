#!/bin/bash
# With muster_gpu_faults, a fatal Xid or a lost GPU sets the node to FAIL, and an error of an application does not. A
# library that hangs harms no job. A lost GPU is not given out again. gpu-library.c stands in for NVML.
# docs/operating/gpus.md
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
need cc
start_site plain 'PartitionName=all Nodes=ALL' SlurmctldParameters=muster_gpu_faults \
  'NodeName=g1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000'
cc -shared -fPIC -o libnvidia-ml.so.1 "$SCENARIOS/steps/gpu-library.c" || exit 1
mkdir devices && mount --rbind /dev devices && mount -t tmpfs dev /dev || exit 1
ln -s "$WORK"/devices/* /dev/
mknod -m 666 /dev/nvidia1 c 1 7
sed -i 's/^NodeName=g1 .*/& Gres=gpu:1/' "$SLURM_CONF"
echo 'NodeName=g1 Name=gpu File=/dev/nvidia1' >>"$DIR/etc/gres.conf"
must scontrol reconfigure
state() { sinfo -h -p all -n g1 -o '%T %E'; }
await 10 "*needs a restart*" muster config drift
LD_LIBRARY_PATH=$WORK restart_node g1
await 15 'idle none' state

echo 13 >"$DIR/xid"
await 15 '*Xid 13, which is not in muster_gpu_faults*' cat "$DIR/log/g1.out"
expect 'idle none' "$(state)" "after an error of an application"
echo 79 >"$DIR/xid"
await 15 'fail Xid 79 on GPU /dev/nvidia1' state
must scontrol update NodeName=g1 State=RESUME

touch "$DIR/driver-hangs"
must srun -p all -w g1 --gpus=1 sleep 3
await 15 'idle none' state
rm "$DIR/driver-hangs"

touch "$DIR/lost"
await 15 'fail GPU /dev/nvidia1 is lost' state
run scontrol update NodeName=g1 State=RESUME
expect_match '1 .*GPU /dev/nvidia1 is lost.*' "$RC $ERR"
rm "$DIR/lost"
LD_LIBRARY_PATH=$WORK restart_node g1
eventually 15 scontrol update NodeName=g1 State=RESUME || wrong "the node cannot be resumed after its repair"
must srun -p all -w g1 --gpus=1 true
