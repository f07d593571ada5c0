#!/bin/bash
# Nodes come and go without a change of slurm.conf: by muster-noded -Z, scontrol and REST.
# Slurm's guide to dynamic nodes; scontrol(1): create, delete
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MaxNodeCount=7 "NodeSet=spot Feature=spot" "PartitionName=spot Nodes=spot" "PartitionName=every Nodes=ALL"
ROOT=$(token root)
start_node() { start "$1" "$BIN/muster-noded" -D -Z -N "$1" --conf "Port=701${1#d} CPUs=2 RealMemory=500 Features=spot"; }
members() { sinfo -h -p "$1" -o %N; }
# is_refused TEXT COMMAND...
is_refused() {
  run "${@:2}"
  expect 1 "$RC" "${*:2}"
  expect_part "$1" "$ERR"
}

start_node d1
await 20 IDLE+DYNAMIC_NORM shown node d1 State
must_api "$ROOT" POST new/node '{"node_conf": "NodeName=d2 CPUs=2 RealMemory=500 Features=spot State=FUTURE"}'
expect FUTURE+DYNAMIC_NORM "$(SCONTROL_FUTURE=1 shown node d2 State)"
expect "Node d2 not found|NodeName=d2" "$(scontrol show node d2)|$(scontrol -F show node d2 | grep -o NodeName=d2)"
expect "d1 d[1-2]" "$(members spot) $(sinfo -h --future -p spot -o %N)" "a node in the state FUTURE"
start_node d2
await 20 IDLE+DYNAMIC_NORM shown node d2 State
is_refused "node table is full" scontrol create 'nodename=d[3-4]' State=CLOUD
is_refused "Invalid user id" as alice scontrol create nodename=d3 State=CLOUD
must scontrol create nodename=d3 State=CLOUD
expect "d[1-2] d[1-3],n[1-4] d[1-3],n[1-4]" "$(members spot) $(members every) $(shown partition every Nodes)" "sorted lists"

# Nodes and job outlast a new version and a new leader.
submit alice -p spot -N2 -D "$PWD" -o out --wrap 'until [ -e go ]; do sleep 0.2; done; srun printenv SLURMD_NODENAME'
await_state "$JOB" RUNNING
await 15 "*$JOB*batch*" scontrol listpids "$JOB" d1
is_refused "Requested nodes are busy" scontrol delete 'nodename=d[1-2]'
echo MinJobAge=400 >>"$SLURM_CONF"
must scontrol reconfigure
kill_leader
touch go
await_state "$JOB" COMPLETED
expect "d1 d2" "$(sort out | xargs)"

add_reservation kept Nodes=d1 Users=alice StartTime=now+1hour Duration=10
is_refused "d1 is in reservation kept" scontrol delete nodename=d1
must scontrol delete reservation=kept
is_refused "Invalid user id" as alice scontrol delete nodename=d1
must scontrol create PartitionName=named Nodes=n1,d1
must scontrol create PartitionName=set Nodes=spot
must scontrol update NodeName=spot Comment=cheap
is_refused "failed to delete nodes gone,n1" scontrol delete nodename=gone,d1,n1,d3
expect "d2 d2 n1 cheap" "$(members spot) $(members set) $(members named) $(shown node d2 Comment)"
restart_node d1
await 20 IDLE+DYNAMIC_NORM shown node d1 State
must as alice srun -p set -w d1 true
expect n1 "$(members named)" "after the name has returned"

# A watcher gets the whole state again, and the history keeps the name.
unset SCENARIO_KILL_LEADER
find_leader
curl -Ns --noproxy '*' -H "Authorization: Bearer $ROOT" -H 'Accept: text/event-stream' \
  "http://127.0.0.${LEADER#c}:6830/muster/v1/events?subjects=nodes&node_fields=name" >events &
await 20 1 grep -c synced events
must_api "$ROOT" DELETE node/d2
await 20 2 grep -c synced events
expect "d1,n[1-4]" "$(members every)"
expect "d[1-2] d1 d[1-2]" "$(sacct -nP -j "$JOB" -o nodelist | xargs)"
