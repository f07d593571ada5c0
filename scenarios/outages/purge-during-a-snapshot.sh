#!/bin/bash
# Snapshots that are saved while old records are purged are whole, and a cluster continues from one of them.
# docs/operating/accounts.md: Retention; docs/operating/backup.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site plain MinJobAge=2 AccountingStorageType=accounting_storage/slurmdbd
count() { sacct -anPX -j "$(seq -s, 1000)" -S now-9days -E now+9days -o jobid | wc -l; }

submit bob -H -a 1-600
seq -f "${JOB}_%g" 2 2 600 | xargs scancel
cancel "$JOB"
await 30 '' squeue -h -t all
submit alice -H && kept=$JOB
kill_daemons "${CONTROLLERS[@]}"
shift_clocks +3d "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
await 30 '3??' count

# One snapshot follows the other from before the purge until after it.
save_snapshots() {
  local number=0
  until [ -e purged ]; do
    number=$((number + 1))
    muster snapshot save snapshot.$number || return
  done
}
save_snapshots >saves 2>&1 &
saver=$!
eventually 30 test -e snapshot.1 || fail "a snapshot" "$(<saves)"
must sacctmgr -i archive dump PurgeJobAfter=2days
touch purged
wait $saver || fail "each snapshot to be saved" "$(tail -1 saves)"

for file in snapshot.*; do must muster snapshot inspect "$file"; done
kill_daemons "${CONTROLLERS[@]}"
rm -rf "${DIR:?}"/state/*
must muster snapshot restore "$file" --name c1
start_again "${CONTROLLERS[@]}"
await 60 PENDING job_state "$kept"
must sacctmgr -i archive dump PurgeJobAfter=2days
await 30 1 count
