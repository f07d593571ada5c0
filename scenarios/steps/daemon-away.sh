#!/bin/bash
# A step waits 30 seconds for a lost srun. The time without a node daemon does not count, because srun cannot come back then.
# docs/reference/guarantees.md: P5
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps SlurmdTimeout=300

submit alice -w n1 -D "$WORK" -o out --wrap 'srun sh -c "echo begun; until [ -e end ]; do sleep 0.2; done; echo ended"'
await 15 begun without_step_waits out
running=$JOB
submit alice -w n1 -D "$WORK" -o early --wrap 'srun sh -c "echo begun; until [ -e away ]; do sleep 0.2; done; exit 3"'
await 15 begun without_step_waits early
kill -KILL "$(<"$DIR/run/n1.pid")"
touch away
sleep 33
start_node n1
await 30 3:0 sacct -nXPj "$JOB" -o exitcode
touch end
await_end "$running"
expect "begun / ended" "$(without_step_waits out | one_line)"
