#!/bin/bash
# After a restore, jobs are adopted on a node that has a new key since the snapshot, and on one that was added since.
# The join token is void then. No host's copy has the parameters of a fence agent, and no use of a copy loses them.
# docs/operating/backup.md; docs/operating/configure.md: Secrets
SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
. "$SCENARIOS/lib/hosts.sh"
install_hosts
until_end="echo \$SLURMD_NODENAME >>$WORK/starts; until [ -e $WORK/end ]; do sleep 0.2; done"
install -m 666 /dev/null starts
fence=$DIR/hosts/c1/slurm/fence.conf
echo 'NodeName=n2 Agent=/bin/true Parameters="ip=pdu community=hush" # hush' | install -m 600 -o carol /dev/stdin "$fence"
found_cluster
must on n1 muster join "$FOR_NODES"
await 20 idle sinfo -hn n1 -o %T
secrets() { "$@" | grep -c hush; }
expect "" "$(grep -rl hush "$DIR"/hosts/*/home/conf "$DIR/spool")" "the copies with the secret"
expect "0 0 0 1" "$(secrets as bob muster config show) $(secrets on n1 muster config show) $(secrets on n1 muster config show 1) \
$(secrets on c1 muster config show)" "the secret for a user, for root of a node twice, and for root of a controller"
sed s/Agent=/Level=2\ Agent=/ "$DIR/hosts/n1/home/conf/fence.conf" >"$fence"
refused "in place of the parameters" on c1 scontrol reconfigure
cat "$DIR/hosts/n1/home/conf/fence.conf" >"$fence"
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
expect 1 "$(secrets on c1 muster config show)" "the secret after a reconfiguration and a restore with the public form"
refused "is not known" on login muster join "$FOR_NODES"
touch end
await_state "$JOB" COMPLETED
await_state "$first" COMPLETED
expect 2 "$(wc -l <starts)"
