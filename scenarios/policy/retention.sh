#!/bin/bash
# Old records are archived and purged, an archive can be loaded, and the snapshots of the state stay whole.
# slurmdbd.conf(5): PurgeJobAfter, ArchiveJobs. docs/operating/accounts.md: Retention
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site policy MinJobAge=2

# Without ids, sacct leaves out the jobs that were never eligible.
history() { sacct -anP -j "$(seq -s, 400)" -S now-9days -E now+9days -o jobid,user,state,comment "$@"; }
count() { history -X | wc -l; }
usage() { sreport -nP -t seconds cluster UserUtilizationByAccount start=now-9days end=now+9days format=login | xargs; }
# The digest of the history has to match its rows.
expect_whole() { rm -f snapshot && must muster snapshot save snapshot && must muster snapshot inspect snapshot; }

add_account physics
add_user alice physics
add_user bob physics
submit alice --wrap 'srun sleep 1' && old=$JOB
await 15 '' squeue -h
await 15 COMPLETED sacct -nXP -j "$old" -o state
manage modify job where jobid="$old" set comment=checked
submit bob -H -a 1-300
for task in $(seq 2 2 300); do echo "${JOB}_$task"; done | xargs scancel
cancel "$JOB"
await 30 '' squeue -h -t all
before=$(history)
expect_part "$old.0|" "$before"

kill_daemons "${CONTROLLERS[@]}"
shift_clocks +3d "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
submit bob -H && new=$JOB
cancel "$new"
await 30 alice usage

run sacctmgr -i archive dump Jobs Steps Directory="$WORK/none" PurgeJobAfter=2days
expect_match "1: .*$WORK/none/.*No such file or directory.*" "$RC: $ERR"
run as alice sacctmgr -i archive dump PurgeJobAfter=2days
expect 1 "$RC"
must sacctmgr -i archive dump PurgeJobAfter=4days PurgeStepAfter=4days
expect "Purged 0 records" "$OUT"
must sacctmgr -i archive dump PurgeStepAfter=2days Steps Directory="$WORK"
expect "$old|alice|COMPLETED|checked" "$(history | grep "^${old}[|.]")"

mkdir archive
printf '%s\n' PurgeJobAfter=2days PurgeUsageAfter=2days ArchiveJobs=yes "ArchiveDir=$WORK/archive" >>"$SLURM_CONF"
must scontrol reconfigure
await 30 1 count
expect_part "PurgeJobAfter          = 2days" "$(sacctmgr show config)"
expect_whole

sed -i '/^Purge/d; s/^DefMemPerCPU=100/DefMemPerCPU=700/' "$SLURM_CONF"
must scontrol reconfigure
expect_match 'archive/pol_archive_[^ ]*\.[0-9a-f]{16}' "$(compgen -G 'archive/*' | head -1)" "the name has a part of the cluster's id"
for file in archive/* pol_archive_*; do must sacctmgr archive load file="$file"; done
expect "$before" "$(history | grep -v "^$new|")"
expect 100M "$(sacct -nXP -j "$old" -o reqmem)" "the archive has the default memory of its time"
must sacctmgr archive load "$file"
expect_match "Loaded 0 of [1-9][0-9]* rows" "$OUT"
head -c -1 "$file" >short
run sacctmgr archive load short
expect_match "1: .*short: it ends inside of a part.*" "$RC: $ERR"
expect_whole
