# A cluster whose node is this host, with its real GPUs. A scenario of gpu/ sources this file after scenario.sh.
# shellcheck shell=bash
"$SCENARIOS/gpu/check-host" || exit
need_controllers devices
unset SCENARIO_KILL_LEADER CUDA_VISIBLE_DEVICES
# One scenario runs at a time.
export WAIT_FACTOR=1
export PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1

# ask_smi FIELD: a line for each GPU that the caller can open.
ask_smi() { nvidia-smi --query-gpu="$1" --format=csv,noheader,nounits; }

write_site_files() {
  echo ConstrainDevices=yes >"$DIR/etc/cgroup.conf"
  cp "$SCENARIOS"/gpu/*.py "$WORK"
}

start_gpu_site() {
  start_site real-gpu "NodeName=n1 NodeAddr=127.0.0.1 Port=7001 CPUs=$(nproc) Gres=gpu:$(ask_smi uuid | wc -l)" \
    'PartitionName=gpu Nodes=n1 Default=YES'
}

# submit_gpu_job USER COMMAND [OPTION]...: sets JOB. Its output is in $JOB.out.
submit_gpu_job() { submit "$1" --gpus=1 -D "$WORK" -o %j.out "${@:3}" --wrap "$2"; }

node_state() { sinfo -h -o '%T %E'; }

# figure TEXT: scenarios/run prints it below the result.
figure() { echo "figure: $*"; }
