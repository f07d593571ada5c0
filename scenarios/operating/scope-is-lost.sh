#!/bin/bash
# On a host with systemd, the process that keeps the node's scope is killed, or the scope is stopped. Jobs run as before.
# docs/operating/confinement.md
. "$(dirname "$0")/../lib/expect.sh"
. "$(dirname "$0")/../../deploy/lib/hosts.sh"
WHY="it needs systemd"
if [ ! -x /lib/systemd/systemd ] || ! isolate_hosts "$0"; then echo "$WHY" && exit 77; fi
BUILT=${MUSTER_BIN_DIR:-${CARGO_TARGET_DIR:-$(dirname "$0")/../../target}/debug}
cp "$BUILT"/muster{,-controller,-noded} "$HOSTS/home" || exit 1
for name in sinfo srun; do ln -s muster "$HOSTS/home/$name"; done
cat >"$HOSTS/home/slurm.conf" <<CONF
ClusterName=scope
SlurmctldHost=n1(127.0.0.1)
SlurmUser=root
AuthType=auth/none
TLSType=tls/none
StateSaveLocation=/tmp/state
SlurmdSpoolDir=/tmp/spool
ProctrackType=proctrack/cgroup
TaskPlugin=task/none
NodeName=n1 NodeAddr=127.0.0.1 CPUs=1
PartitionName=debug Nodes=n1 Default=YES
CONF
add_host n1
power_on n1 || exit 1
here() { on n1 env SLURM_CONF=/home/slurm.conf "$@"; }
here systemd-run -q --unit controller /home/muster-controller -D -f /home/slurm.conf
eventually 20 here /home/muster init
here systemd-run -q --unit noded /home/muster-noded -D -f /home/slurm.conf
await 20 idle here /home/sinfo -ho %T

# Jobs have a scope of their own only on a host without version 1.
scopes=(muster-n1.scope)
here test -d /sys/fs/cgroup/unified || scopes+=(slurmstepd.scope)
expect_job() { expect_match "0::.*/${scopes[-1]}/.*/task_0" "$(here timeout 30 /home/srun -Q grep ^0: /proc/self/cgroup 2>&1)" "$1"; }
expect_job "at first"
here systemctl stop "${scopes[@]}"
expect_job "after the scope was stopped"
here pkill -x muster-scope || fail "a process muster-scope" none
expect_job "after its process was killed"

# The scope outlives its process here, because a step is in it.
here /home/srun pkill -x muster-scope
expect_job "after a step has killed its process"
expect ${#scopes[@]} "$(here pgrep -cx muster-scope -r S)"
expect idle "$(here /home/sinfo -ho %T)"
