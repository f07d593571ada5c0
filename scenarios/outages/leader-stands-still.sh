#!/bin/bash
# All hosts stand still for longer than SlurmdTimeout, and the leader continues first. No node is lost.
# docs/operating/failed-nodes.md
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SlurmdTimeout=6

submit alice -N4 --wrap "until [ -e $WORK/go ]; do sleep 0.2; done"
await_state "$JOB" RUNNING
mapfile -t nodes < <(cat "$DIR"/run/n?.pid)
kill -STOP "$(cat "$DIR/run/c1.pid")" "${nodes[@]}"
sleep 8
kill -CONT "$(cat "$DIR/run/c1.pid")"
sleep 1
kill -CONT "${nodes[@]}"
must srun -N4 --jobid "$JOB" true
touch go
await_end "$JOB"
expect COMPLETED "$(sacct -nPXD -j "$JOB" -o state | xargs)" "all runs of the job"
