#!/bin/bash
# After a forced recovery, the two lost controllers start with their old stores. They end, and remember why.
# docs/reference/guarantees.md: P1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain

kill_daemons "${CONTROLLERS[@]}"
must muster-controller --name c3 --recover --accept-loss
start_again c3
await 30 '*All nodes have reported.' muster snapshot adopted
start_again c1 c2
for name in c1 c2; do until_true 20 "the end of $name" is_gone "$name" || exit 1; done
submit alice -H
expect "$JOB" "$(squeue -h -o %i)" "the accepted job"

kill_daemons c3
run timeout 20 muster-controller -D --name c1
expect 1 "$RC" "the exit code without any other controller"
expect_part "controller c1 was removed from the cluster by a recovery or a restore" "$ERR"
