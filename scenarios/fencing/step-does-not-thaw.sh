#!/bin/bash
# Three jobs are frozen. The guard of one is killed, and the supervisor of another hangs. When their runs are confirmed,
# these two end as failures of the node, and the third continues.
# docs/operating/failed-nodes.md: Frozen jobs
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/fencing.sh"
confine_machines
write_site_files() { echo 'ProofOfDeath=witness LeaseSec=20' >"$DIR/etc/fence.conf"; }
start_site plain ProctrackType=$PROCTRACK
await 30 '*Nodes that keep a lease: n\[1-4\]' muster fence list

declare -A ids
for name in guard supervisor healthy; do
  submit root -D "$WORK" -w n1 --no-requeue --wrap "echo \$PPID >$name; until [ -e end ]; do sleep 0.2; done"
  ids[$name]=$JOB
  await 15 '[0-9]*' cat $name
done
kill_daemons n1
kill -9 "$(ps -o ppid= -p "$(<guard)" | xargs)"
sleep 23
kill -STOP "$(<supervisor)"
start_node n1

await_state "${ids[guard]}" NODE_FAIL 30
await_state "${ids[supervisor]}" NODE_FAIL 60
touch end
await_state "${ids[healthy]}" COMPLETED
