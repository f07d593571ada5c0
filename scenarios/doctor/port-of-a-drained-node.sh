#!/bin/bash
# A node whose port the leader cannot reach returns by itself when that is open, as the doctor says.
# docs/operating/monitor.md: Check the cluster
# shellcheck source-path=SCRIPTDIR/..
SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
start_site plain

refuse_connections 'tcp dport 7001'
await 90 drained sinfo -hn n1 -o %T
advised 'FAILED nodes n1: Port unreachable: 127.0.0.1:7001' \
  'check that muster-noded listens at that address, and open the port for the controllers; the drain then ends'
allow_connections
await_service n1
