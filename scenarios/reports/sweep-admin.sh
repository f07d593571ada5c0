#!/bin/bash
# After changes of accounts, QOS, limits, partitions, reservations and licences, the same jobs run and wait as on Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/sweep.sh"
start_site sweep-admin

# The cases call no function of the scenario, so a run with killed leaders kills one here.
end_step
run_sweep sweep-admin sample-admin.jsonl
