#!/bin/bash
# sacctmgr show runaway says so when accounting has no orphaned job (a running one is none); a plain user may not ask.
# sacctmgr(1): RunawayJobs
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
submit alice
await_state $JOB RUNNING
await 15 RUNNING sacct -nXP -j $JOB -o state
run sacctmgr -i show runaway
expect "0:Runaway Jobs: No runaway jobs found on cluster $(conf ClusterName)" "$RC:$OUT"
run as alice sacctmgr -i show runaway
expect 1 $RC "plain user: exit code "
