#!/bin/bash
# Waiting jobs start by priority, then in the order of submission.
# priority_multifactor: 'Jobs are selected to be evaluated by the scheduler in the following order'
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos q2 priority=100
add_qos q1 priority=50
add_partition pp Nodes=n1
add_account pa
add_user alice pa qos=normal,q1,q2
add_user bob pa
submit bob -p pp --exclusive
F=$JOB
await_state $F RUNNING
enqueue() {
  submit alice -p pp --exclusive --wrap 'sleep 1' "$@"
  L+=($JOB)
}
enqueue
enqueue -q q1
enqueue -q q2
enqueue
await_reason ${L[0]} '*'
scancel $F
for j in ${L[*]}; do await_state $j COMPLETED 40; done
expect "${L[2]} ${L[1]} ${L[0]} ${L[3]}" "$(for j in ${L[*]}; do echo "$(shown job $j StartTime) $j"; done | sort -s -k1,1 | awk '{printf "%s%s", s, $2; s=" "}')" "order of start"
