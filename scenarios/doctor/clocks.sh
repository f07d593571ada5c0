#!/bin/bash
# The advice for a wrong clock ends the finding.
# docs/operating/monitor.md: Check the cluster
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site plain
make_leader c1

shift_clocks -100 c3
advised 'FAILED clocks c3: its clock' 'set the clock there'
advised 'FAILED clocks c3: differs by' 'run NTP on all hosts'
shift_clocks +0 c3
FINDING='(FAILED|warning) clocks' await_cure
