#!/bin/bash
# A job that requeues itself sees scontrol succeed, also if the job's SIGTERM arrives before the answer.
# submitit fails the job otherwise.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

signal_controllers() { for name in "${CONTROLLERS[@]}"; do kill "-$1" "$(cat "$DIR/run/$name.pid")"; done; }
is_connected() { ss -Htp | grep -q "pid=$1,"; }

submit alice
await_state $JOB RUNNING
signal_controllers STOP
SLURM_JOB_ID=$JOB scontrol requeue $JOB &
eventually 15 is_connected $! || wrong "scontrol did not connect"
kill -TERM $!
signal_controllers CONT
wait $!
expect 0 $?
await_state $JOB PENDING
