#!/bin/bash
# `muster doctor --deep` finds tasks that are not kept to their CPUs, memory and GPUs, and a child that survives.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
need_controllers cpuset memory devices
start_site confined "$PLANTING" 'NodeName=n[2-4] NodeAddr=127.0.0.1 Port=[7002-7004] CoresPerSocket=2 RealMemory=1000' \
  'PartitionName=all Nodes=n[1-4]'
confine ConstrainCores=yes ConstrainDevices=yes ConstrainRAMSpace=yes ConstrainSwapSpace=yes

deep 0 --user alice
found 'ok cpus n[1-4]:'
found 'ok memory n[1-4]: a task is stopped'
found 'ok processes n[1-4]:'
found 'ok steps n[1-4]:'
found 'ok gpus n1: a task can open its GPU, and no other'

# Tasks are moved out of their cgroups, as by pam_systemd. A process outside the job stands in for the child.
sleep 301 &
plant n1 <<PLANT
[ "\$3" != detach ] || exec echo muster-doctor pid $!
for procs in /sys/fs/cgroup/{cpuset,memory,devices,unified}/cgroup.procs; do echo \$\$ >\$procs; done
PLANT
deep 1 n1
found 'FAILED cpus n1: a task can use'
found 'FAILED memory n1: a task has used 96 MiB, and its limit is 64 MiB'
found 'FAILED processes n1:'
found "FAILED gpus n1: a task can open $DIR/dev/gpu1, which its job does not have"

# Without the limits of cgroups.
echo JobAcctGatherParams=OverMemoryKill >>"$SLURM_CONF"
confine ConstrainCores=no
deep 0 n2
found 'ok cpus n2:'
found 'ok memory n2: a task is stopped'
