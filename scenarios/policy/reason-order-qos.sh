#!/bin/bash
# A job over several limits of its QOS shows the reason that is checked first: counts and wall time, nodes, minutes and
# sizes of the group, of the job, of account and user.
# squeue(1): JOB REASON CODES; the order is what real Slurm shows
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_user alice pa qos=pq defaultqos=pq
submit alice
await_state $JOB RUNNING
manage modify qos pq set grpjobs=1 grpwall=5 maxjobspa=1 maxjobspu=1 maxwall=5 maxtresperjob=node=1,cpu=2 grptres=node=1,cpu=2 grptresmins=cpu=2 grptresrunmins=cpu=2 maxtresmins=cpu=2 maxtrespernode=cpu=2 mintresperjob=cpu=8 maxtrespa=cpu=2 maxtrespu=cpu=2
while read -r reason off; do
  submit alice -n6 -N2 -t 10
  await_reason $JOB $reason
  scancel $JOB
  manage modify qos pq set $off
done <<'L'
QOSGrpJobsLimit grpjobs=-1
QOSGrpWallLimit grpwall=-1
MaxJobsPerAccount maxjobspa=-1
QOSMaxJobsPerUserLimit maxjobspu=-1
QOSMaxWallDurationPerJobLimit maxwall=-1
QOSMaxNodePerJobLimit maxtresperjob=node=-1
QOSGrpNodeLimit grptres=node=-1
QOSGrpCPUMinutesLimit grptresmins=cpu=-1
QOSGrpCpuLimit grptres=cpu=-1
QOSGrpCPURunMinutesLimit grptresrunmins=cpu=-1
QOSMaxCpuMinutesPerJobLimit maxtresmins=cpu=-1
QOSMaxCpuPerJobLimit maxtresperjob=cpu=-1
QOSMaxCpuPerNode maxtrespernode=cpu=-1
QOSMinCpuNotSatisfied mintresperjob=cpu=-1
MaxCpuPerAccount maxtrespa=cpu=-1
QOSMaxCpuPerUserLimit maxtrespu=cpu=-1
L
submit alice -n6 -N2 -t 10
await_state $JOB RUNNING
