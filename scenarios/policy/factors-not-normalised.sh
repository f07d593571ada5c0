#!/bin/bash
# NO_NORMAL_ALL: partition, QOS, association and TRES count with their own numbers; SMALL_RELATIVE_TO_TIME: the larger
# of nodes and CPUs over the minutes.
# slurm.conf(5): PriorityFlags
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa grpjobs=0
add_user alice pa priority=4
add_qos q1 priority=50
manage modify user alice set qos+=q1
check() {
  local w=$1
  shift
  submit alice "$@"
  await 10 "$w" priority $JOB "%B %J %P %Q %T"
}
check "40 800 1000 0 cpu=20,mem=200" -n2 -t 1
check "40 80 1000 0 cpu=20,mem=200" -n2 -t 10
check "40 1600 1000 0 cpu=160,mem=1600" -n16 -t 1
check "40 3200 1000 0 cpu=40,mem=400" -N4 -n4 -t 1
check "40 800 4000 50000 cpu=10,mem=100,gres/gpu=30" -t 1 -p high -q q1 --gres=gpu:1
