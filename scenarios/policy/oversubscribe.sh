#!/bin/bash
# OverSubscribe: NO one job a core, YES:2 two that ask with -s, FORCE:2 two in any case, EXCLUSIVE whole nodes with all
# CPUs and GPUs.
# slurm.conf(5): OverSubscribe
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
first_job() {
  add_partition p$1 Nodes=n1 OverSubscribe=$2
  submit alice -p p$1 "${@:3}"
  await_state $JOB RUNNING
}
first_job 1 NO -n8
submit alice -p p1 -n1
await_reason $JOB Resources
cancel_all
first_job 2 YES:2 -n8
submit alice -p p2 -n8
await_reason $JOB Resources
cancel_all
submit alice -s -p p2 -n8
await_state $JOB RUNNING
submit alice -s -p p2 -n8
await_state $JOB RUNNING
submit alice -s -p p2 -n8
await_reason $JOB Resources
cancel_all
first_job 3 FORCE:2 -n8
submit alice -p p3 -n8
await_state $JOB RUNNING
submit alice -p p3 -n8
await_reason $JOB Resources
cancel_all
first_job 4 EXCLUSIVE -n1
expect "cpu=8,mem=800M,node=1,billing=8,gres/gpu=2" "$(shown job $JOB AllocTRES)"
submit alice -p p4 -n1
await_reason $JOB Resources
