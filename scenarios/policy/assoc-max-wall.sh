#!/bin/bash
# MaxWall: a longer --time waits with AssocMaxWallDurationPerJobLimit; a job without --time gets MaxWall as its limit;
# the account's counts when the user has none.
# sacctmgr(1): MaxWall; resource_limits
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_partition pp Nodes=n[1-4]
add_account pa maxwall=5
add_user alice pa
submit alice -p pp -t 10
A=$JOB
await_reason $A AssocMaxWallDurationPerJobLimit
submit alice -p pp
await_state $JOB RUNNING
expect 00:05:00 "$(shown job $JOB TimeLimit)" "time limit"
run as alice scontrol update job $A timelimit=4
expect 0 $RC "lowering the limit: exit code "
await_state $A RUNNING 30
manage modify user alice set maxwall=20
submit alice -p pp -t 10
await_state $JOB RUNNING
