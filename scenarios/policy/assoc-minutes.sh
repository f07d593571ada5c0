#!/bin/bash
# With 'safe' a job starts only if its whole time limit fits: cpus x minutes (GrpTRESMins, MaxTRESMins, GrpTRESRunMins)
# and wall minutes (GrpWall).
# slurm.conf(5): AccountingStorageEnforce=safe; resource_limits: GrpTRESMins
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
check() {
  manage modify $1 set $2=$3
  submit alice -n2 -t 6
  await_reason $JOB $4
  scancel $JOB
  submit alice -n2 -t 5
  await_state $JOB RUNNING
  cancel $JOB
  manage modify $1 set $2=$5
}
check "account pa" grptresmins cpu=11 AssocGrpCPUMinutesLimit cpu=-1
check "user alice" maxtresmins cpu=11 AssocMaxCpuMinutesPerJobLimit cpu=-1
check "account pa" grptresrunmins cpu=11 AssocGrpCPURunMinutesLimit cpu=-1
manage modify account pa set grpwall=6
submit alice -t 7
await_reason $JOB AssocGrpWallLimit
scancel $JOB
submit alice -t 5
await_state $JOB RUNNING
