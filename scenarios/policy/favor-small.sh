#!/bin/bash
# PriorityFavorSmall: the size factor is 1 - (nodes/all + cpus/all)/2; CALCULATE_RUNNING: running jobs have priorities
# too.
# slurm.conf(5): PriorityFavorSmall, PriorityFlags
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang

add_account pa grpjobs=0
add_user alice pa
check() {
  local w=$1
  shift
  submit alice "$@"
  await 10 "$w" priority $JOB %J
}
check 2750
check 2700 -n2
check 2000 -N2 -n8
check 0 -N4 -n32
manage modify account pa set grpjobs=-1
submit alice -n1
await_state $JOB RUNNING
await 10 2750 priority $JOB %J
