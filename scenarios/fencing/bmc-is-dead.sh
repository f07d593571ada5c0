#!/bin/bash
# If the BMC does not answer, the next level switches the outlet off.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 "NodeName=n[1-2] $IPMI Timeout=4" "NodeName=n[1-2] Level=2 $PDU"
start_pdu

kill -9 "$(cat "$DIR/run/bmc-n1.pid")"
must cut_network n1
await_second_attempt 40
expect "0 1 0" "$(machine n1 power) $(machine n2 power) $(interleaved_lines)" "power of n1 and n2, interleaved lines"
expect_match 'off.*; level 2; /usr/sbin/fence_apc_snmp: off .before: /usr/sbin/fence_ipmilan off: no answer.*' "$(fence_of n1)"
expect_part 'ALERT: a node could not be fenced' "$(leaders_log)"
