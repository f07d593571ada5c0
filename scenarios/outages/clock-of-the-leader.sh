#!/bin/bash
# After an outage, the leader's clock is ahead of the others. Submits are accepted, the clock is named, and another
# controller leads.
# docs/operating/controllers.md: Clocks
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site plain

kill_daemons "${CONTROLLERS[@]}"
shift_clocks +78 c1
shift_clocks +70 c2 c3
start_again c1 c2
make_leader c1
expect_accepted "while no majority shares the leader's time"
start_again c3
await 30 '*c1*its clock is [78] s ahead of those of the others*' muster status
await 30 'c[23]' leader
