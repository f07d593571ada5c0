#!/bin/bash
# A node that keeps nothing returns after each boot, and its job runs again. Its older key is void.
# docs/operating/dynamic-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/hosts.sh"
install_hosts
found_cluster
must on c1 muster token create node --ttl UNLIMITED
echo "$OUT" >"$WORK/token"
boot() { on "$1" muster-noded --token-file "$WORK/token" --pidfile "$DIR/run/$1.pid" -L "$DIR/log/$1.out"; }

must boot n1
await 20 idle sinfo -hn n1 -o %T
submit alice -w n1 --requeue
await_state "$JOB" RUNNING
power_off n1
must boot n1@second
await 30 "*Restarts=1*" scontrol show job "$JOB"
must scancel "$JOB"
await 30 idle sinfo -hn n1 -o %T
must srun -w n1 true

power_off n1@second
must on n1 systemctl start muster-noded.service
await 20 "*another machine has joined as n1 since*" cat "$DIR/log/n1.out"
refused "this certificate is not the newest" on n1 muster renew
