#!/bin/bash
# Clusters with the settings of Slinky, CycleCloud and Google's toolkit start, and a dynamic node with the options that
# each gives to slurmd runs a job. The settings of cgroups are left out, and the programs of the clouds are /bin/true.
# slurmd(8); Slurm's dynamic_nodes.html
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=scenarios/lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
unset SCENARIO_KILL_LEADER
# shellcheck disable=SC2119 # each cluster gets its lines below
install_hosts
mount -t tmpfs log /var/log && mkdir /var/log/slurm /run/munge || exit 1
ln -s "$DIR/run/munge.sock" /run/munge/munge.socket.2
head -c 32 /dev/urandom >key

# start_cluster TOOLKIT: its controller, on hosts that have nothing else.
start_cluster() {
  local host
  for host in c1 n1; do
    make_host $host
    install -m 400 -o carol key "$DIR/hosts/$host/slurm/slurm.key"
  done
  install -m 400 -o carol key "$DIR/hosts/c1/slurm/jwt.key"
  printf '%s\n' SlurmUser=carol "StateSaveLocation=$DIR/state" "SlurmdSpoolDir=$DIR/spool" TLSType=tls/none \
    "$(confinement)" | cat "$SCENARIOS/operating/toolkits/$1.conf" - >"$SLURM_CONF"
  must on c1 muster adopt /etc/slurm --dry-run
  must on c1 muster init
}

# run_on_node OPTION...: also ends the cluster.
run_on_node() {
  must on n1 muster-noded --pidfile "$DIR/run/n1.pid" -L "$DIR/log/n1.out" "$@"
  await 20 'n1 idle' sinfo -hp dyn -o '%N %T'
  must as alice srun -p dyn id -un
  expect alice "$OUT"
  power_off n1
  power_off c1
}

start_cluster slinky
run_on_node -Z --conf-server localhost:6817 --conf 'Features=dyn Topology='

start_cluster cyclecloud
cp "$SLURM_CONF" "$DIR/hosts/n1/slurm"
run_on_node -Z --conf 'CPUs=1 RealMemory=100 Feature=dyn' -N n1 -b

start_cluster google
run_on_node --conf-server='c1(127.0.0.1):6820-6830' --conf=Feature=dyn -Z
