#!/bin/bash
# A machine is paused for longer than its lease, so its job is killed late. It says so, and is drained.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
start_machines 2 ProofOfDeath=lease LeaseSec=10 || exit 1
await 30 '*Nodes that keep a lease: n\[1-2\]' muster fence list
run_writer

freeze n1
await_second_attempt 40
machine n1 signal CONT
await 10 "*ALERT: a job may have run twice*job $JOB was killed * s late*" cat "$DIR/log/n1.out"
await 20 "drained Outlived its lease: job $JOB*" sinfo -hn n1 -o '%T %E'
