#!/bin/bash
# A controller returns with another address, and the leader has died meanwhile. The two that run elect a leader.
# docs/operating/controllers.md: Change an address
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
make_leader c1

kill_daemons c2
sed -i 's/c2(127.0.0.2)/c2(127.0.1.12)/' "$SLURM_CONF"
must muster config apply
submit alice -H
kill_daemons c1
start_again c2
expect_accepted "with two controllers of three"
