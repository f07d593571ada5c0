#!/bin/bash
# A new cluster has Slurm's defaults: steps are in cgroups if the node can make them, and SIGTSTP precedes a suspension.
# slurm.conf(5) ProctrackType, suspend_grace_time.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers pids
write_site_files() { sed -i -E '/^(ProctrackType|TaskPlugin|JobAcctGatherType)=/d' "$DIR/etc/confined.conf"; }
start_site confined

tracking() { if as alice srun -Q cat /proc/self/cgroup | grep -q /step_0; then echo cgroup; else echo tree; fi; }
expect cgroup "$(tracking)"
restart_node n1
expect cgroup "$(tracking)" "after a restart of the node daemon"

submit alice -o "$WORK/signals" --wrap 'trap "echo TSTP" TSTP; echo ready; while :; do sleep 1000 & wait; done'
await 15 ready cat signals
await_state "$JOB" RUNNING
must scontrol suspend "$JOB"
await 15 TSTP tail -n 1 signals
cancel "$JOB"

confine CgroupMountpoint=/nonexistent
await 15 tree tracking
await 15 idle sinfo -h -o %T
confine CgroupPlugin=autodetect
await 15 cgroup tracking
write_for_node slurm.conf "$(<"$SLURM_CONF")" ProctrackType=proctrack/linuxproc
await 15 tree tracking
