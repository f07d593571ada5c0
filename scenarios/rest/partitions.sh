#!/bin/bash
# POST creates or changes partitions in the shape of the answer. Without MaxNodeCount, no node is created.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site 'NodeSet=third Nodes=n3'
ROOT=$(token root)
partition() { jq -nc "{partitions: [{name: \"p\", $1}]}"; }

api alice POST partitions "$(partition '')"
expect_error 422 2010
must_api "$ROOT" POST partitions "$(partition 'nodes: {configured: "n1"}, flags: ["HIDDEN"], maximums: {time: 20}, partition: {exclusive: "NODE"}')"
expect_match '.*Exclusive=NODE .*Hidden=YES .*MaxTime=00:20:00 .* Nodes=n1 .*' "$(scontrol -ao show partition p)"
must_api "$ROOT" POST partitions "$(partition 'nodes: {configured: "+n2"}, flags: ["HIDDEN_CLEAR"], partition: {exclusive: "USER", state: ["DOWN"]}')"
BEFORE=$(scontrol -o show partition)
expect_match '.*=p .*Exclusive=USER .*Hidden=NO .*MaxTime=00:20:00 .* Nodes=n.1-2. .*State=DOWN .*' "$BEFORE"

must_api "$ROOT" GET partitions
must_api "$ROOT" POST partitions "$BODY"
expect '[]' "$(got .warnings)"
for members in 'name: "a,b"' 'name: ""' 'flags: ["PDOI"]' 'maximums: {time: -1}' 'maximums: 3' \
  'partition: {state: ["UP", "DOWN"]}' 'nodes: {configured: "zz"}'; do
  api "$ROOT" POST partitions "$(partition "grace_time: 9, $members")"
  expect 422 "$STATUS" "$members"
done
expect "$BEFORE" "$(scontrol -o show partition)"
must_api "$ROOT" POST partitions "$(partition 'node_sets: "third"')"
expect n3 "$(shown partition p Nodes)"
must_api "$ROOT" DELETE partition/p
api "$ROOT" DELETE partition/p
expect_error 422 2000

api "$ROOT" POST new/node '{"node_conf": "NodeName=d1 State=CLOUD"}'
expect_error 422 2169
run scontrol create NodeName=d1 State=CLOUD
expect_part "to allow dynamic nodes, set MaxNodeCount in slurm.conf" "$ERR"
api "$ROOT" DELETE node/n1
expect_error 422 2028
api "$ROOT" DELETE node/zz
expect_error 422 2018
