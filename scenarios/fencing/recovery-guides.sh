#!/bin/bash
# The examples of the guides on failures, upgrades, monitoring and the configuration print what the guides show.
# docs/operating/: failed-nodes.md, automation.md, controllers.md, backup.md, security.md, upgrade.md, monitor.md,
# configure.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/guides.sh"
. "$(dirname "$0")/../lib/fencing.sh"
unset SCENARIO_KILL_LEADER
start_machines 2 || exit 1
read_guides operating root
mount -t tmpfs srv /srv
mkdir /srv/backup

# Ids, positions in the log, sizes, ages and the leader differ from run to run, and with them the widths of columns.
NUMBERS='s/[0-9a-f]{32}/ID/; s/\b[0-9]+\b/N/g; s/ +/ /g'
STATUS="/^(Cluster|NAME|c[1-3]) /{ s/leader +\*|follower/voter/; s/[0-9.]+ ?m?s ago| - / now /; $NUMBERS }"
# The guides call this host mgmt1.
HOST="s/\b$HOSTNAME\b/mgmt1/; s/ +/ /g"

stop_controllers() {
  local name
  for name; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
  for name; do until_true 60 "the end of $name" is_gone "$name" || exit 1; done
}

VARYING=$STATUS transcript controllers 'See the state of the controllers'
VARYING='s/ +(leader|follower) +/ VOTER /' transcript upgrade 'Check that it is safe'
VARYING='s/time=[0-9.]+s/SECONDS/' transcript monitor 'Nagios and Zabbix'

transcript configure 'Change the configuration'
VARYING=$HOST transcript configure 'Roll back to an older version'
VARYING=$HOST transcript configure 'Outdated files are refused'
transcript configure 'Hosts whose files differ or have errors'
sed -i /^PartitionName=short/d "$SLURM_CONF"

stop_controllers c3
VARYING=$STATUS transcript controllers 'When one has failed'
VARYING='/^c[12] +(leader|follower) /d' transcript upgrade 'When it is not safe'
rm -r "$DIR/state/machines/c3"
start_controller c3
VARYING='/^muster: c3 /d' transcript controllers 'Replace a failed controller or a lost disk'
must muster replica transfer c1
transcript controllers "Maintenance on a controller's host"

# While the leader waits for n1, there is time for the certificates.
run_writer
machine n1 off
transcript security 'Set up TLS with files'
VARYING=$NUMBERS transcript security 'Renew the certificates'
await 30 'down\*' sinfo -h -n n1 -o %T
VARYING='s/took [0-9]+ s/took N s/' transcript automation 'See that a node is lost'
transcript automation 'Confirm that a node is off'
cancel "$JOB"
VARYING=$HOST transcript monitor Audit
await 30 idle sinfo -h -n n2 -o %T
await 30 '*n2: credentials are accepted*' muster doctor --no-jobs
VARYING='s/silent for [0-9]+ s/silent/' transcript monitor 'Check the cluster'
machine n1 on

start_bmc 2
block failed-nodes NodeName >"$DIR/etc/fence.conf"
must scontrol reconfigure
await 10 on bmc_power n2
transcript failed-nodes fence.conf
VARYING='s/, closing//; s/ [0-9]+s / AGE /; s/ +/ /g' transcript failed-nodes 'Fence a node by hand'
machine n2 on

add_settings backup SlurmctldParameters
VARYING="s/[0-9]+T[0-9]+Z/TIME/; $NUMBERS" transcript backup 'Scheduled snapshots'
VARYING=$NUMBERS transcript backup 'Save a snapshot'
transcript backup 'Try a snapshot'
submit root -w n1 -J later
await_state "$JOB" RUNNING
stop_controllers c1 c2
VARYING=$NUMBERS transcript monitor 'Read without a majority'
stop_controllers c3
VARYING=$NUMBERS transcript backup 'Loss of a majority'
rm -r "$DIR"/state/*
VARYING=$NUMBERS transcript backup 'Restore a snapshot'
for name in c1 c2 c3; do start_controller $name; done
until_true 60 "the controllers" do_all_vote || exit 1
transcript backup 'Jobs after a restore'

# The other lines for fence.conf are accepted.
block failed-nodes 'NodeName=.*Level=1' | sed 's/1-99/1-2/' >"$DIR/etc/fence.conf"
block failed-nodes ProofOfDeath >>"$DIR/etc/fence.conf"
must muster config check

transcript controllers 'Remove a controller'
