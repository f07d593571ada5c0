#!/bin/bash
# The status names the leaders, and is there without one. A user cannot hand over leadership, fence or reboot.
# docs/reference/rest.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
write_site_files() {
  (umask 077 && head -c 32 /dev/urandom >"$KEY")
  # The storm guard holds the operation back, so that it can be cancelled at once.
  printf '%s\n' FenceAuto=no MaxFences=0 'NodeName=n4 Agent=/bin/false' >"$DIR/etc/fence.conf"
  printf 'SwitchName=%s\n' 'a Nodes=n[1-2]' 'b Nodes=n[3-4]' 'top Switches=a,b' >"$DIR/etc/topology.conf"
}
start_rest_site TopologyPlugin=topology/tree RebootProgram=/bin/true ReturnToService=0
API=/muster/v1 ROOT=$(token root) ALICE=$(token alice)

find_leader
NEXT=c$((${LEADER#c} % 3 + 1))
api "$ROOT" POST leader "{\"to\": \"$NEXT\"}"
expect 200 "$STATUS" "$BODY"
must_api "$ALICE" GET status
expect "[\"$NEXT\",\"$NEXT\",\"$LEADER\",[true,true,true]]" \
  "$(got '[(.replicas[] | select(.leader).name), (.leader_changes[0] | .leader, .previous), [.timings[].syncs.count > 0]]')"
must_api "$ALICE" GET topology
expect 'a n[1-2] b n[3-4] top n[1-4]' "$(got '[.groups[] | .name, .nodes] | join(" ")')"

must scontrol update nodename=n4 state=down reason=hot
while read -r method path members; do
  api "$ALICE" "$method" "$path" "$members"
  expect_match '422 20(02|10)' "$STATUS $(got '.errors[0].error_number')" "$method $path"
done <<'END'
POST leader {"to": "c1"}
GET fences
GET fence/n4/plan
POST fence/n4
DELETE fence/n4
POST nodes/reboot {"nodes": "n1"}
END
must_api "$ROOT" GET fence/n4/plan
expect /bin/false "$(got '.steps[0].agent')"
api "$ROOT" POST fence/n4 '{"dry_run": true}'
expect_error 422 9202
must_api "$ROOT" POST fence/n4 '{"why": "it burns"}'
must_api "$ROOT" DELETE 'fence/n4?why=mistake'
must_api "$ROOT" GET 'fences?history'
expect_match 'n4 root it burns cancelled.*' "$(got '.fences[] | [.node, .by, .why, .state] | join(" ")')"
must_api "$ROOT" POST nodes/reboot '{"nodes": "n1", "asap": true, "next_state": "DOWN", "reason": "kernel"}'
expect_match '.*REBOOT.*NextState=DOWN.*kernel.*' "$(scontrol -o show node n1)"

# A controller that has just restarted has no timings yet.
unset SCENARIO_KILL_LEADER
timed() { api "$ALICE" GET status && got '[.timings[].name]'; }
await 30 '*c1*' timed
kill -9 "$(<"$DIR/run/c2.pid")" "$(<"$DIR/run/c3.pid")"
must_api "$ALICE" GET status
expect '[null,"unreachable","unreachable","c1"]' "$(got '[.term, .replicas[1:][].role, .timings[].name]')"
