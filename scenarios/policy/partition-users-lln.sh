#!/bin/bash
# ExclusiveUser=YES gives a node to one user at a time; LLN=YES puts each job on the node with most idle CPUs, where the
# default fills one node first.
# slurm.conf(5): ExclusiveUser, LLN
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_partition p1 Nodes=n[1-2] ExclusiveUser=YES
add_partition p2 Nodes=n[1-3] LLN=YES
add_partition p3 Nodes=n[1-3]
start_job() {
  submit "$@"
  await_state $JOB RUNNING
  queued $JOB %N
}
A=$(
  submit alice -p p1
  await_state $JOB RUNNING
  queued $JOB %N
)
B=$(
  submit bob -p p1
  await_state $JOB RUNNING
  queued $JOB %N
)
[ "$A" != "$B" ] || fail "another node than alice's" "$B"
expect "$A $B" "$(start_job alice -p p1) $(start_job bob -p p1)" "next jobs"
cancel_all
expect "n1 n2 n3" "$(echo $(for i in 1 2 3; do start_job alice -p p2; done | sort))" "LLN=YES"
cancel_all
expect "n1 n1 n1" "$(echo $(for i in 1 2 3; do start_job alice -p p3; done))" "LLN=NO"
