#!/bin/bash
# Victims are tried oldest first until the job fits; then the last one found is put first and the search repeated, so
# that fewer are hit.
# preempt web page: Preemption Design and Operation
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=cancel
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql defaultqos=ql
add_user bob pa qos=qh defaultqos=qh
add_partition pp Nodes=n1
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
submit bob -p pp -N1 -n1
await_state $JOB RUNNING 30
expect "2 1 4" "$(left)" "1 CPU needed; left of 1 2 1 4"
cancel_all
start_victims 1 1 2 4
submit bob -p pp -N1 -n3
await_state $JOB RUNNING 30
expect "1 4" "$(left)" "3 CPUs needed; left of 1 1 2 4"
cancel_all
