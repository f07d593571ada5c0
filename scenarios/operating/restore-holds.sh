#!/bin/bash
# After a restore or a forced recovery, waiting jobs are held until a person releases them, unless --no-hold is given.
# docs/operating/backup.md: Jobs after a restore
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
unset SCENARIO_KILL_LEADER
start_site plain

held() { muster snapshot adopted | awk '/^[0-9].*held after the restore$/ { print $1 }' | xargs; }
start_generation() {
  start_again c1
  await 30 '*All nodes have reported.' muster snapshot adopted
}
# The nodes have seen none of these jobs, because their partition is down.
open_partition() { must scontrol update PartitionName="$partition" State=UP; }
restore() {
  kill_daemons c1
  rm -r "$DIR"/state/*
  # Each generation needs a later second than the one before.
  sleep 1
  must muster snapshot restore "$DIR/snapshot" --name c1 "$@"
  start_generation
}

partition=$(sinfo -h -o %P | sed -n 's/\*$//p')
must scontrol update PartitionName="$partition" State=DOWN
submit alice --wrap "touch $WORK/has-run" && cancelled=$JOB
submit alice -a 1-2 --wrap true && array=$JOB
submit alice -d "afterok:$array" --wrap true && dependent=$JOB
submit alice -H --wrap true && own_hold=$JOB
must muster snapshot save "$DIR/snapshot"
cancel "$cancelled"

restore
expect "$cancelled ${array}_[1-2] $dependent" "$(held)" "the list after the restore"
open_partition
must srun true
expect 'PENDING held after a restore' "$(queued "$cancelled" '%T %r')"
run as alice muster snapshot release
expect 1 "$RC" "the exit code of a user's release"
cancel "$cancelled"
must muster snapshot release
expect 'Jobs released: 2' "$OUT"
await_state "$dependent" COMPLETED
expect 'PENDING JobHeldUser' "$(queued "$own_hold" '%T %r')" "the job that was held before"
[ ! -e has-run ] || wrong "the cancelled job has run"

submit alice --begin=now+1hour
kill_daemons c1
must muster-controller --name c1 --recover --accept-loss
start_generation
expect "$JOB" "$(held)" "the list after a forced recovery"

restore --no-hold
expect '' "$(held)" "the list with --no-hold"
open_partition
await_state "$cancelled" COMPLETED
