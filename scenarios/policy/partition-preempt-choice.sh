#!/bin/bash
# Partition preemption chooses victims from the lowest PriorityTier first, then as QOS preemption does.
# preempt web page: Preemption Design and Operation
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa
add_user alice pa
add_user bob pa
add_partition pp Nodes=n1 PriorityTier=2 PreemptMode=CANCEL
add_partition pl Nodes=n1 PriorityTier=1 PreemptMode=CANCEL
add_partition ph Nodes=n1 PriorityTier=5
start_victims() {
  L=()
  local c
  for c; do
    submit alice -p pp -N1 -n$c
    L+=($JOB)
    await_state $JOB RUNNING
    sleep 1
  done
} # victims of so many CPUs, started one after the other
left() {
  local j
  sleep 1
  for j in ${L[*]}; do [ "$(queued $j %t)" = R ] && queued $j %C; done | paste -sd' '
}
start_victims 1 2 1 4
submit bob -p ph -N1 -n1
await_state $JOB RUNNING 30
expect "2 1 4" "$(left)" "1 CPU needed; left of 1 2 1 4"
cancel_all
start_victims 1 1 2 4
submit bob -p ph -N1 -n3
await_state $JOB RUNNING 30
expect "1 4" "$(left)" "3 CPUs needed; left of 1 1 2 4"
cancel_all
submit alice -p pp -n4
A=$JOB
await_state $A RUNNING
sleep 1
submit alice -p pl -n4
B=$JOB
await_state $B RUNNING
submit bob -p ph -n3
await_state $JOB RUNNING 30
await_state $B PREEMPTED
expect RUNNING "$(queued $A)" "older job of the higher tier"
