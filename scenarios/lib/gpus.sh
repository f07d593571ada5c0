# A node whose GPUs have a driver. A scenario sources this file after scenario.sh.
# shellcheck shell=bash
need cc

# Give these lines to start_site. Each second has a sample.
# shellcheck disable=SC2034 # scenarios read it
GPU_SITE=(JobAcctGatherFrequency=1 'PartitionName=gpu Nodes=g1'
  'NodeName=g1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000')

# Gives g1 two GPUs of the type a100, with the minor numbers 1 and 2. gpu-library.c stands in for NVML.
add_gpus() {
  mkdir -p "$DIR/driver" "$DIR/devices"
  cc -shared -fPIC -DTWO_GPUS -o "$DIR/driver/libnvidia-ml.so.1" "$SCENARIOS/steps/gpu-library.c" || exit 1
  mount --rbind /dev "$DIR/devices" && mount -t tmpfs -o mode=755 dev /dev || exit 1
  ln -s "$DIR"/devices/* /dev/
  mknod -m 666 /dev/nvidia1 c 1 7
  mknod -m 666 /dev/nvidia2 c 1 7
  sed -i 's/^NodeName=g1 .*/& Gres=gpu:a100:2/' "$SLURM_CONF"
  echo 'NodeName=g1 Name=gpu Type=a100 File=/dev/nvidia[1-2]' >>"$DIR/etc/gres.conf"
  must scontrol reconfigure
  restart_gpu_node
  await 15 idle sinfo -h -n g1 -p gpu -o %T
}

restart_gpu_node() { LD_LIBRARY_PATH=$DIR/driver restart_node g1; }

gpu_node_state() { sinfo -h -n g1 -p gpu -o '%T %E'; }

# Prints the names of the processes that have loaded the library. Each of them would prevent a reset of a GPU.
library_users() { grep -ls libnvidia-ml /proc/[0-9]*/maps | sed 's/maps$/comm/' | xargs -r cat; }

# Prints the problems that the doctor finds on g1, in one line. The site has no TLS, so that warning is left out.
gpu_findings() { muster doctor --no-jobs | grep -w g1 | grep -v -e ^ok -e certificates | one_line; }

# set_load MINOR PERCENT MIB: what a GPU reports from now on.
set_load() { echo "$2 $3" >"$DIR/load.new" && mv "$DIR/load.new" "$DIR/load-$1"; }
