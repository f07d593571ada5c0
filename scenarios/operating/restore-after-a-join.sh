#!/bin/bash
# After a restore, jobs are adopted on a node that has a new key since the snapshot, and on one that was added since.
# docs/operating/backup.md
SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
. "$SCENARIOS/lib/hosts.sh"
install_hosts
until_end="echo \$SLURMD_NODENAME >>$WORK/starts; until [ -e $WORK/end ]; do sleep 0.2; done"
install -m 666 /dev/null starts
found_cluster
must on n1 muster join "$FOR_NODES"
await 20 idle sinfo -hn n1 -o %T
must on c1 muster snapshot save "$DIR/snapshot"

power_off n1
make_host n1
eventually 30 on n1 muster join "$FOR_NODES" || fail "n1 to join again" "$(on n1 muster join "$FOR_NODES" 2>&1)"
submit alice -w n1 --wrap "$until_end" && first=$JOB
printf '%s\n' 'NodeName=n9 NodeAddr=127.0.0.1 Port=7009 RealMemory=1000' 'PartitionName=new Nodes=n9' >>"$SLURM_CONF"
must on c1 scontrol reconfigure
must on n9 muster join "$FOR_NODES"
submit alice -p new --wrap "$until_end"
eventually 30 has_lines starts 2 || fail "two starts" "$(cat starts)"

on c1 systemctl stop muster-controller.service
rm -rf "$DIR"/state/*
refused "has nodes that the snapshot lacks: n9" on c1 muster snapshot restore "$DIR/snapshot"
must on c1 muster snapshot restore "$DIR/snapshot" --config host
start_controller c1
await 30 "RUNNING n1" queued "$first" '%T %N'
await 30 "RUNNING n9" queued "$JOB" '%T %N'
touch end
await_state "$JOB" COMPLETED
await_state "$first" COMPLETED
expect 2 "$(wc -l <starts)"
