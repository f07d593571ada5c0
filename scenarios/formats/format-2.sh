#!/bin/bash
# The stores and spools of format 2 open, list what they listed then, and the cluster continues.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2
start_controllers
expect_listings 2

# This job ended while no daemon ran. Its result is in the journal and the step's folder.
outlives=$(squeue -h -n outlives -o %i)
for name in n1 n2; do start_node "$name"; done
await 20 'FAILED|7:0' sacct -nPX -j "$outlives" -o state,exitcode
expect_waiting_jobs_to_run
submit bob -H
expect $((outlives + 1)) "$JOB" "the next job id"
