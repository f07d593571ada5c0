#!/bin/bash
# A BMC that says "off" while the node runs cannot be caught as long as the node is cut off: the job runs twice. When
# the node is heard again, the leader raises an alert, and the node ends its work.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 "NodeName=n[1-2] $IPMI"

set_bmc n1 liar
must cut_network n1
await_second_attempt 40
expect_match '[1-9][0-9]*' "$(interleaved_lines)" "interleaved lines"
mend_network n1
await 30 '*ALERT: a node that counts as switched off still runs*' leaders_log
newest_attempts() { tail -n 10 "$DIR/work/attempts" | cut -d' ' -f1 | sort -u; }
await 20 2 newest_attempts
