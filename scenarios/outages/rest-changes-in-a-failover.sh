#!/bin/bash
# Clients change jobs by REST at a follower while the leader is killed. Each change is answered with 200, and holds.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300
token=$(token alice)
until_true 60 "a leader" find_leader || exit 1
URL=http://127.0.0.$((${LEADER#c} % 3 + 1)):6830
for _ in $(seq 20); do submit alice -H; done

for id in $(seq 20); do
  # The last changes wait for the kill, so that some meet it on any machine.
  [ "$id" -ne 12 ] || eventually 60 test -e killed
  if ((id % 2)); then api "$token" POST "job/$id" '{"comment": "changed"}'; else api "$token" DELETE "job/$id"; fi
  echo "$id $STATUS $(got .errors)"
done >answers &
client=$!
eventually 20 has_lines answers 4 || wrong "no answers before the kill"
kill_daemons "$LEADER"
touch killed
wait $client

expect "$(seq -f '%g 200 []' 20)" "$(<answers)"
expect "$(seq -f '%g changed' 1 2 19)" "$(squeue -h -S i -o '%i %k')"
