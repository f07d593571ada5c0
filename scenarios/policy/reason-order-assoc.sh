#!/bin/bash
# A job over several limits of its associations shows the reason that is checked first: the user's before the account's,
# counts and wall time before nodes before the rest.
# squeue(1): JOB REASON CODES; the order is what real Slurm shows
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
submit alice
await_state $JOB RUNNING
manage modify account pa set grpjobs=1 grpwall=5 grptres=node=1,cpu=2 grptresmins=cpu=2 grptresrunmins=cpu=2
manage modify user alice set maxjobs=1 maxwall=5 maxtresperjob=node=1,cpu=2 maxtrespernode=cpu=2 maxtresmins=cpu=2
while read -r reason what name off; do
  submit alice -n6 -N2 -t 10
  await_reason $JOB $reason
  scancel $JOB
  manage modify $what $name set $off
done <<'L'
AssocMaxJobsLimit user alice maxjobs=-1
AssocMaxWallDurationPerJobLimit user alice maxwall=-1
AssocGrpJobsLimit account pa grpjobs=-1
AssocGrpWallLimit account pa grpwall=-1
AssocMaxNodePerJobLimit user alice maxtresperjob=node=-1
AssocGrpNodeLimit account pa grptres=node=-1
AssocMaxCpuMinutesPerJobLimit user alice maxtresmins=cpu=-1
AssocMaxCpuPerJobLimit user alice maxtresperjob=cpu=-1
AssocMaxCpuPerNode user alice maxtrespernode=cpu=-1
AssocGrpCPUMinutesLimit account pa grptresmins=cpu=-1
AssocGrpCpuLimit account pa grptres=cpu=-1
AssocGrpCPURunMinutesLimit account pa grptresrunmins=cpu=-1
L
submit alice -n6 -N2 -t 10
await_state $JOB RUNNING
