#!/bin/bash
# A BMC that accepts "off" and does nothing proves nothing: the job waits, and Muster tries again.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 "NodeName=n[1-2] ${IPMI/power_wait=0/power_wait=0 power_timeout=5} Timeout=12"

set_bmc n1 deaf
must cut_network n1
await 60 '*ALERT: a node could not be fenced*still on*' leaders_log
expect_first_attempt_alone "while the BMC does nothing"
set_bmc n1 honest
await_second_attempt 60
expect "off 0" "$(bmc_power n1) $(interleaved_lines)" "power, interleaved lines"
