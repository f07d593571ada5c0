#!/bin/bash
# MaxTRESPerAccount adds up the running jobs of one account in the QOS, whoever the user.
# sacctmgr(1): MaxTRESPerAccount
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_account pb
for u in alice bob; do add_user $u pa qos=pq defaultqos=pq; done
add_user carol pb qos=pq defaultqos=pq
check() {
  manage modify qos pq set maxtrespa=$1
  submit alice "${@:3}"
  await_state $JOB RUNNING
  submit carol "${@:3}"
  await_state $JOB RUNNING
  submit bob "${@:3}"
  await_reason $JOB $2
  cancel_all
  manage modify qos pq set maxtrespa=${1%=*}=-1
}
check cpu=3 MaxCpuPerAccount -n2
check mem=300M MaxMemoryPerAccount --mem=200
check gres/gpu=1 MaxGRESPerAccount --gres=gpu:1
