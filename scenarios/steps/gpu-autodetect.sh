#!/bin/bash
# AutoDetect asks the vendor's library for GPUs, MIG devices and links. Without the library the node is drained.
# gres.conf(5) AutoDetect, Flags; gres.html: MIG Management. gpu-library.c stands in for both libraries.
. "$(dirname "$0")/../lib/scenario.sh"
# A dynamic node has no certificate.
export SCENARIO_TLS=no
need cc
start_site plain MaxNodeCount=9 'PartitionName=all Nodes=ALL' \
  'NodeName=g1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000 Gres=gpu:a100:3,gpu:a100_3g.20gb:2'

cc -shared -fPIC -o libnvidia-ml.so.1 "$SCENARIOS/steps/gpu-library.c" || exit 1
# energy.sh has ROCm SMI, and this has its successor.
cp libnvidia-ml.so.1 libamd_smi.so.27
mount -t tmpfs driver /proc/driver && mkdir /proc/driver/nvidia-caps || exit 1
printf 'gpu0/gi%s\n' '1/access 12' '1/ci0/access 13' '2/access 21' '2/ci0/access 22' >/proc/driver/nvidia-caps/mig-minors
printf '%s\n' 'NodeName=n1 AutoDetect=rsmi' AutoDetect=nvml >"$DIR/etc/gres.conf"
must scontrol reconfigure
for node in g1 n1; do
  restart_node $node
  await 15 drained sinfo -h -p all -n $node -o %T
  LD_LIBRARY_PATH=$WORK restart_node $node
  await 15 idle sinfo -h -p all -n $node -o %T
done

sees() { srun -Q -p all "$@" bash -c 'echo $SLURM_STEP_GPUS cuda=$CUDA_VISIBLE_DEVICES rocr=$ROCR_VISIBLE_DEVICES'; }
expect "0,2 cuda=0,2 rocr=" "$(sees -w g1 --gres=gpu:a100:2)" "linked GPUs"
expect "3,4 cuda=MIG-1,MIG-2 rocr=" "$(sees -w g1 --gres=gpu:a100_3g.20gb:2)" "MIG"
expect "0,1 cuda= rocr=0,1" "$(sees -w n1 --gres=gpu:2)" "AMD"
expect "gpu:a100:3(S:0),gpu:a100_3g.20gb:2(S:0)" "$(shown node g1 Gres)"

echo 'NodeName=g1 Name=gpu Flags=env_uuid' >>"$DIR/etc/gres.conf"
must scontrol reconfigure
await 15 "0,2 cuda=GPU-?,GPU-? rocr=" sees -w g1 --gres=gpu:a100:2

# A dynamic node gets the GPUs that it detects, also without AutoDetect. slurmd(8) --conf
write_for_node gres.conf 'NodeName=d2 AutoDetect=off'
for node in d1 d2; do
  LD_LIBRARY_PATH=$WORK start $node "$BIN/muster-noded" -D -Z -N $node --conf "Port=701${node#d} CPUs=4 RealMemory=8000"
  await 20 IDLE+DYNAMIC_NORM shown node $node State
done
expect_part cuda=0 "$(sees -w d1 --gres=gpu:1)" "a detected GPU"
expect "(null)" "$(shown node d2 Gres)" "AutoDetect=off"
