#!/bin/bash
# GrpTRES, MaxTRESPerJob, MaxTRESPerNode and MinTRES of a QOS each have their own pending reason.
# sacctmgr(1): SPECIFICATIONS FOR QOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_user alice pa qos=pq defaultqos=pq
check() {
  manage modify qos pq set $1=$2
  submit alice -n6 -N2 --mem=400 --gres=gpu:2
  await_reason $JOB $3
  manage modify qos pq set $1=${2%=*}=-1
  scancel $JOB
}
check grptres cpu=2 QOSGrpCpuLimit
check grptres mem=300M QOSGrpMemLimit
check grptres node=1 QOSGrpNodeLimit
check grptres gres/gpu=1 QOSGrpGRES
check maxtresperjob cpu=2 QOSMaxCpuPerJobLimit
check maxtresperjob mem=300M QOSMaxMemoryPerJob
check maxtresperjob node=1 QOSMaxNodePerJobLimit
check maxtresperjob gres/gpu=1 QOSMaxGRESPerJob
check maxtrespernode cpu=2 QOSMaxCpuPerNode
check maxtrespernode mem=300M QOSMaxMemoryPerNode
check maxtrespernode gres/gpu=1 QOSMaxGRESPerNode
check mintresperjob cpu=7 QOSMinCpuNotSatisfied
check mintresperjob gres/gpu=5 QOSMinGRES
