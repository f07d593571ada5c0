#!/bin/bash
# P12 on real processes: healthy jobs of many kinds run with every automatic rule on, under short outages, failovers and
# restarts of daemons. No job may end early or restart, and no node may be switched off or stay drained.
#
#   SECONDS_MAX=2400 scenarios/run scenarios/soak     SOAK_MINUTES changes the 30 minutes, SOAK_REPORT names a file for the counts
#
# docs/reference/guarantees.md
# shellcheck source-path=SCRIPTDIR/.. disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
NODES=8 LEASE=60 SLURMD_TIMEOUT=60
MACHINES_CONF="SlurmctldParameters=enable_expedited_requeue,muster_suspect_nodes,muster_gpu_faults"
MACHINES_CONF+=$',muster_idle_gpu_warn=5,muster_idle_gpu_end=5\nProlog=/bin/true\nEpilog=/bin/true'
confine_machines
add_gpus $NODES
start_machines $NODES "LeaseSec=$LEASE" "NodeName=n[1-$NODES] $IPMI" || exit 1
await 60 "*Nodes that keep a lease: n\[1-$NODES\]" muster fence list

# The programs count steps and no time, and wait while the file `away` stands for a file server that hangs.
printf '#!/bin/sh\n%s\n' 'for i in $(seq "$1"); do while [ -e away ]; do sleep 1; done; echo "$i"; sleep 1; done' | install /dev/stdin talk
printf '%s\n' 'import time' 'for step in range(50): print(step); time.sleep(1)' >talk.py
WORKLOAD=(
  '--auto-resume -N2|srun ./talk 90'
  '--auto-resume|./talk 60 | gzip >/dev/null'
  '--requeue=expedite|srun --label -o rank.out ./talk 70'
  '--auto-resume --gres=gpu:1|srun /usr/bin/python3 talk.py'
  '--auto-resume|for i in $(seq 12); do srun ./talk 3 || exit; done'
  '--auto-resume --exclusive|./talk 70 | while read -r _; do touch $MUSTER_PROGRESS_FILE; done'
  '--requeue|./talk 50 >own.log & wait'
  '--no-requeue --array=1-4|./talk 5'
)
fill_queue() {
  local kind options
  [ "$(squeue -h -t PD | wc -l)" -lt 8 ] || return 0
  for kind in "${WORKLOAD[@]}"; do
    read -ra options <<<"${kind%%|*}"
    must sbatch -t 10 --hang-timeout=0:30 -o /dev/null "${options[@]}" --wrap "${kind#*|}"
  done
}

any_node() { echo "n$((RANDOM % NODES + 1))"; }
kill_controllers() { for name; do kill -9 "$(cat "$DIR/run/$name.pid")"; done; }
start_controllers() { for name; do start_controller "$name"; done; }
# cut_for SECONDS NODE...
cut_for() {
  local node
  for node in "${@:2}"; do cut_network "$node"; done
  sleep "$1"
  for node in "${@:2}"; do mend_network "$node"; done
}
failover() {
  local leader
  leader=$(muster status | awk '$2 == "leader" { print $1 }')
  kill_controllers "$leader"
  sleep 5
  start_controllers "$leader"
}
controllers_away() { kill_controllers c1 c2 c3 && sleep 45 && start_controllers c1 c2 c3; }
cable() { cut_for 4 "$(any_node)"; }
rack() { cut_for 25 n{2..6}; }
daemon_restart() {
  local node first
  node=$(any_node)
  first=$(pgrep -f "machines/$node boot\$" | tail -n 1)
  nsenter --target "$first" --pid kill -9 "$(cat "$DIR/machines/$node/noded.pid")"
  sleep 20
  nsenter --target "$first" --all setsid -f "$BIN/muster-noded" -D -f "$SLURM_CONF" -N "$node" >>"$DIR/log/$node.out" 2>&1
}
file_server() { touch away && sleep 15 && rm away; }
# No node reaches a controller or a witness for longer than its lease.
whole_network() { kill_controllers c1 c2 && cut_for $((LEASE + 15)) n{1..8} && start_controllers c1 c2; }
paused_work() { must muster automation pause && cut_for $((LEASE + 15)) "$(any_node)" && must muster automation resume; }

FAULTS=(failover rack daemon_restart whole_network cable file_server controllers_away paused_work)
count=0 end=$((SECONDS + ${SOAK_MINUTES:-30} * 60))
while [ $SECONDS -lt $end ]; do
  fill_queue
  sleep $((15 + RANDOM % 10))
  fault=${FAULTS[count++ % ${#FAULTS[@]}]}
  echo "$(date +%T) $fault" >>"$DIR/log/faults.out"
  "$fault"
  sleep 10
  expect '' "$(sacct -nXDP -o JobID,State,SystemComment,SubmitLine | grep -vE '\|(COMPLETED|RUNNING|PENDING)\|')" "runs after $fault"
done

must scancel -u root -t PENDING
await 200 '' squeue -h
expect '' "$(sacct -nXDP -o State,NodeList | grep -vE '^(COMPLETED|CANCELLED.*\|None assigned)')" "runs that have not completed"
await 30 "$NODES idle" sinfo -h -o '%D %T'
expect 0 "$(muster automation status --json | jq '[.decisions[] | select(.decision == "taken")] | length')" "automatic actions"
echo "$count faults, $(sacct -nX -o State | grep -c COMPLETED) jobs completed," \
  "$(cat "$DIR"/log/n?.out | grep -c 'attempts are frozen') freezes of a node" >"${SOAK_REPORT:-/dev/stdout}"
