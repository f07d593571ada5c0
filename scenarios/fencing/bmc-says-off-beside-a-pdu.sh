#!/bin/bash
# With an outlet on the same level, a BMC that says "off" while the node runs does no harm. A dry run shows a device
# that calls a running node off, and one that is broken.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 "NodeName=n[1-2] $IPMI" "NodeName=n1 $PDU" "NodeName=n2 ${PDU/\%n/9 snmp_version=2c}" \
  'NodeName=n2 Level=2 Agent=fence_ipmilan Parameters="lanplus=1"'
start_pdu

await 20 '*plug=9*off, but the node answers*You have to enter fence address*' muster fence n2 --dry-run
run muster fence n2 --dry-run
expect 1 "$RC"
eventually 20 muster fence n1 --dry-run || fail "a node whose devices work to pass" "$(muster fence n1 --dry-run 2>&1)"
set_bmc n1 liar
must cut_network n1
await_second_attempt 40
expect "0 0" "$(machine n1 power) $(interleaved_lines)" "power, interleaved lines"
