#!/bin/bash
# MaxWall, GrpWall and the minutes limits of a QOS: whole time limits count (safe).
# sacctmgr(1): SPECIFICATIONS FOR QOS; slurm.conf(5): AccountingStorageEnforce=safe
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_partition pp Nodes=n[1-4]
add_qos pq
add_account pa
add_user alice pa qos=pq defaultqos=pq
check() {
  manage modify qos pq set $1=$2
  submit alice -p pp -n2 -t 6
  await_reason $JOB $3
  scancel $JOB
  submit alice -p pp -n2 -t 5
  await_state $JOB RUNNING
  cancel $JOB
  manage modify qos pq set $1=$4
}
check maxwall 5 QOSMaxWallDurationPerJobLimit -1
check grptresmins cpu=11 QOSGrpCPUMinutesLimit cpu=-1
check maxtresmins cpu=11 QOSMaxCpuMinutesPerJobLimit cpu=-1
check grptresrunmins cpu=11 QOSGrpCPURunMinutesLimit cpu=-1
manage modify qos pq set maxwall=7
submit alice -p pp
await_state $JOB RUNNING
expect 00:07:00 "$(shown job $JOB TimeLimit)" "time limit"
cancel $JOB
manage modify qos pq set maxwall=-1 grpwall=7
submit alice -t 8
await_reason $JOB QOSGrpWallLimit
submit alice -t 5
await_state $JOB RUNNING
