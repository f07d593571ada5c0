#!/bin/bash
# GrpTRES of an account: cpu, mem, node and gres/gpu each have their own reason, and a job starts when enough is given
# back.
# resource_limits: GrpTRES; squeue(1): JOB REASON CODES
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb parent=pa
add_user alice pb
add_user bob pb
check() {
  manage modify account pa set grptres=$1
  submit alice "${@:3}"
  A=$JOB
  await_state $A RUNNING
  submit bob "${@:3}"
  await_reason $JOB $2
  scancel $A
  await_state $JOB RUNNING
  cancel $JOB
  manage modify account pa set grptres=${1%=*}=-1
}
check cpu=3 AssocGrpCpuLimit -n2
check mem=300M AssocGrpMemLimit --mem=200
check gres/gpu=1 AssocGrpGRES --gres=gpu:1
check node=1 AssocGrpNodeLimit --exclusive
