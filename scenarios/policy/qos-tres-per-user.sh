#!/bin/bash
# MaxTRESPerUser counts the running jobs of a user in all accounts. Each resource has its own reason.
# sacctmgr(1): MaxTRESPerUser
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa,pb qos=pq defaultqos=pq
add_user alice pa,pb
add_user bob pa
submit alice -A pa -w n1 -n2 --gres=gpu:1
await_state $JOB RUNNING

# over LIMIT REASON
over() {
  manage modify qos pq set maxtrespu="$1"
  submit bob -n2 --gres=gpu:1 --wrap true
  await_state $JOB COMPLETED
  submit alice -A pb -w n2 -n2 --gres=gpu:1 --wrap true
  await_reason $JOB "$2"
  manage modify qos pq set maxtrespu="${1%=*}=-1"
  await_state $JOB COMPLETED
}
over cpu=3 QOSMaxCpuPerUserLimit
over mem=300 QOSMaxMemoryPerUser
over node=1 QOSMaxNodePerUserLimit
over gres/gpu=1 QOSMaxGRESPerUser
