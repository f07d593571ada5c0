#!/bin/bash
# The doctor and srun name the address of a node that they cannot reach. They say nothing of the other nodes.
# It takes a minute.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
# The rule is for one user, who stands for a login host. So the leader still reaches the node.
DOCTOR="as alice $DOCTOR"
refuse_connections 'meta skuid alice tcp dport 7001'
advised 'FAILED nodes n1: srun on this host cannot reach 127.0.0.1:7001: Connection refused' \
  'check that muster-noded listens at that address, and open the port for this host'
expect_part 'ok nodes n[2-4]: its port accepts connections' "$(findings)"

UNREACHABLE='srun: error: Cannot reach node n1 at 127.0.0.1:7001: Connection refused (os error 111)'
run as alice srun -Q -w n1,n2 true
expect "1 $UNREACHABLE" "$RC $(grep 'Cannot reach' <<<"$ERR")" "srun, after the node has given up waiting"

# srun goes on trying after its message.
as alice srun -Q -w n1 echo ran >out 2>err &
await 15 "$UNREACHABLE" cat err
allow_connections
wait $!
expect "0 ran" "$? $(<out)" "srun, after the port was opened"
await_cure

# A firewall that drops packets does not hold the doctor up.
add_firewall 'meta skuid alice tcp dport 7002 drop'
await 20 '*n2: srun on this host cannot reach 127.0.0.1:7002: no answer within 4 s*' findings
