#!/bin/bash
# A firewall closes the port of one node, which still sends heartbeats. The node is drained until the port is open again.
# If the ports of many nodes are closed, none is drained.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
need nft
start_site steps SlurmdTimeout=15
submit alice -w n2
await_state "$JOB" RUNNING

close_ports() {
  nft -f - <<RULES
flush ruleset
table inet firewall { chain input { type filter hook input priority 0; tcp dport $1 reject with tcp reset; }; }
RULES
}
is_held_back() { muster automation status | grep -q 'was not drained (its port is unreachable.*4 nodes have an unreachable port'; }

close_ports 7001-7004
eventually 150 is_held_back || fail "a decision to wait" "$(muster automation status)"
expect '' "$(sinfo -hR)" "nodes that are out of service"

close_ports 7002
await 90 'n2 Port unreachable: 127.0.0.1:7002: connection refused (health check)' sinfo -hR -o '%N %E'
nft flush ruleset
await 90 '' sinfo -hR
expect RUNNING "$(job_state "$JOB")"
