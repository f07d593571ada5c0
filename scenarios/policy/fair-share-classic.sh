#!/bin/bash
# With NO_FAIR_TREE, shares multiply down the tree, and a user bears a part of what the others of the account used.
# Slurm's page "Classic Fairshare Algorithm". Waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos PriorityFlags=NO_FAIR_TREE

add_account pa fairshare=4
add_user alice pa fairshare=10
add_user bob pa fairshare=30
submit alice -n8 --wrap 'sleep 2'
await_state $JOB COMPLETED
await 70 '0.200000|1.000000|1.000000|0.031250' share pa alice normshares,normusage,effectvusage,fairshare
expect '0.600000|0.000000|0.750000|0.420448' "$(share pa bob normshares,normusage,effectvusage,fairshare)"
