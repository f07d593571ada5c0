#!/bin/bash
# All disks become slow, and the leader dies. Another one is elected.
# docs/reference/guarantees.md: P9
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_disks
start_site plain
make_leader c1

slow_syncs 300
kill_daemons c1
expect_accepted "with syncs of 300 ms"
