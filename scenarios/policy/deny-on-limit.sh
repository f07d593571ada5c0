#!/bin/bash
# Flag DenyOnLimit: a job that breaks a Max, Min or Grp limit by itself is refused at submit, for association limits
# too; one that only has to wait is taken.
# sacctmgr(1): Flags, DenyOnLimit
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

T="Job violates accounting/QOS policy (job submit limit, user's size and/or time limits)"
add_qos pq flags=denyonlimit
add_account pa
add_user alice pa qos=pq defaultqos=pq
check() {
  manage modify $1 set $2=$3
  expect_refusal alice "$T" -n6 -t 10
  expect "sbatch: error: $4" "$(head -1 <<<"$ERR")"
  manage modify $1 set $2=$5
}
check "qos pq" grptres cpu=4 QOSGrpCpuLimit cpu=-1
check "qos pq" maxtrespu cpu=4 QOSMaxCpuPerUserLimit cpu=-1
check "qos pq" maxtresperjob cpu=4 QOSMaxCpuPerJobLimit cpu=-1
check "qos pq" mintresperjob cpu=7 QOSMinCpuNotSatisfied cpu=-1
check "qos pq" maxwall 9 QOSMaxWallDurationPerJobLimit -1
check "user alice" maxtresperjob cpu=4 AssocMaxCpuPerJobLimit cpu=-1
check "account pa" grptres cpu=4 AssocGrpCpuLimit cpu=-1
manage modify qos pq set grptres=cpu=4
submit alice -n3
await_state $JOB RUNNING
submit alice -n3
await_reason $JOB QOSGrpCpuLimit
