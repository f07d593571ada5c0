#!/bin/bash
# DefMemPerCPU fills in memory; over MaxMemPerCPU a job gets more CPUs instead; over MaxMemPerNode it waits with
# MaxMemPerLimit.
# slurm.conf(5): DefMemPerCPU, MaxMemPerCPU, MaxMemPerNode
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_partition p1 Nodes=n1 DefMemPerCPU=300 MaxMemPerCPU=600
add_partition p2 Nodes=n2 DefMemPerNode=700 MaxMemPerNode=1000
check() {
  submit alice "${@:2}"
  await_state $JOB RUNNING
  expect "$1,node=1" "$(shown job $JOB AllocTRES | sed 's/,billing.*//')" "${*:2}"
}
check cpu=2,mem=600M -p p1 -n2
check cpu=2,mem=1200M -p p1 --mem-per-cpu=1200
check cpu=3,mem=1300M -p p1 --mem=1300
check cpu=2,mem=700M -p p2 -n2
submit alice -p p2 --mem=1200
await_reason $JOB MaxMemPerLimit
