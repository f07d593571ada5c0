#!/bin/bash
# A job starts as all controllers fail, and its node reports 17 seconds after their return. All its time counts.
# docs/reference/guarantees.md: P5
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
start_site policy
node=$(cat "$DIR/run/n2.pid") began=$SECONDS

# The order is in the node's socket. Nothing else there is as large as its environment.
has_order() { ss -Htnp | awk -v own="pid=$node," 'index($0, own) && $2 > 4000 { found = 1 } END { exit !found }'; }

kill -STOP "$node"
PADDING=$(printf %4000s x) submit bob -w n2 --wrap "touch $WORK/began; sleep 6; touch $WORK/ended"
eventually 20 has_order || fail "an order for n2"
# If its connection broke now, the node might not read the order.
for name in "${CONTROLLERS[@]}"; do kill -STOP "$(cat "$DIR/run/$name.pid")"; done
kill -CONT "$node"
eventually 30 test -e began || fail "the start of the job"
kill_daemons "${CONTROLLERS[@]}"
eventually 30 test -e ended || fail "the end of the job"
# PriorityCalcPeriod passes, so that the next leader wants to charge at once.
while ((SECONDS <= began + 61)); do sleep 1; done
kill -STOP "$node"
start_again "${CONTROLLERS[@]}"
sleep 17
kill -CONT "$node"
await_end "$JOB"
expect_near 6 "$(sacct -nPX -j "$JOB" -o elapsedraw)" 2 "the run time"
