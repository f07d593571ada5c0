#!/bin/bash
# A job starts as all controllers fail, and its node reports 17 seconds after their return. All its time counts.
# docs/reference/guarantees.md: P5
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
start_site policy
node=$(cat "$DIR/run/n2.pid") began=$SECONDS

kill -STOP "$node"
submit bob -w n2 --wrap "sleep 6; touch $WORK/ended"
await 20 n2 queued "$JOB" %N
# The order has to reach the node's socket.
sleep 1
kill_daemons "${CONTROLLERS[@]}"
kill -CONT "$node"
eventually 30 test -e ended || fail "the end of the job"
# PriorityCalcPeriod passes, so that the next leader wants to charge at once.
while ((SECONDS <= began + 61)); do sleep 1; done
kill -STOP "$node"
start_again "${CONTROLLERS[@]}"
sleep 17
kill -CONT "$node"
await_end "$JOB"
expect_near 6 "$(sacct -nPX -j "$JOB" -o elapsedraw)" 2 "the run time"
