#!/bin/bash
# The power goes off long after the BMC has accepted the order, and after the agent has given up. The job waits until
# the BMC says that it is off.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 "NodeName=n[1-2] ${IPMI/power_wait=0/power_wait=0 power_timeout=5}"

set_bmc n1 slow
must cut_network n1
await_second_attempt 60
expect "0 0" "$(machine n1 power) $(interleaved_lines)" "power, interleaved lines"
expect_match 'off.*; level 1; .*fence_ipmilan: off' "$(fence_of n1)"
