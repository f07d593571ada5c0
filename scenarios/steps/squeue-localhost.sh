#!/bin/bash
# squeue --node=localhost lists the jobs of the node where it runs. Epilogs ask this before they kill a user's processes.
# squeue(1): --nodelist
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

submit alice -w n1 -J elsewhere
submit alice -w n2 -J here
await_state $JOB RUNNING
expect "asks here" "$(as alice srun -Q -w n2 -J asks squeue --noheader --format=%j --node=localhost | sort | xargs)"
