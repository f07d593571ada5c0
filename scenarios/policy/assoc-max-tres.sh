#!/bin/bash
# MaxTRESPerJob and MaxTRESPerNode of an association: a too large job is taken and waits, with a reason of its own for
# each resource.
# resource_limits: MaxTRESPerJob, MaxTRESPerNode
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
check() {
  manage modify user alice set $1=$2
  submit alice -n6 -N2 --mem=400 --gres=gpu:2
  await_reason $JOB $3
  manage modify user alice set $1=${2%=*}=-1
  scancel $JOB
}
check maxtresperjob cpu=2 AssocMaxCpuPerJobLimit
check maxtresperjob mem=300M AssocMaxMemPerJob
check maxtresperjob node=1 AssocMaxNodePerJobLimit
check maxtresperjob gres/gpu=1 AssocMaxGRESPerJob
check maxtrespernode cpu=2 AssocMaxCpuPerNode
check maxtrespernode mem=300M AssocMaxMemPerNode
check maxtrespernode gres/gpu=1 AssocMaxGRESPerNode
