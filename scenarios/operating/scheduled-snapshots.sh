#!/bin/bash
# Each controller saves snapshots at an interval and keeps the newest. It does not fill the disk.
# docs/operating/backup.md
. "$(dirname "$0")/../lib/scenario.sh"
BACKUP=/run/scenario/backup
start_site plain "SlurmctldParameters=muster_snapshot_dir=$BACKUP/new,muster_snapshot_interval=0:02,muster_snapshot_count=2"

files() { muster snapshot list 2>/dev/null | awk '$1 == "c1" { print $5 }'; }
has_jobs() { muster snapshot inspect "$(files | tail -1)" | grep -Eiq 'rows +1 jobs'; }

await 20 '?*' files
first=$(files | head -1)
touch "$BACKUP/new/notes"
submit alice -H
eventually 20 has_jobs || fail "a snapshot with the job" "$(muster snapshot list 2>&1)"
eventually 20 test ! -e "$first" || fail "the first snapshot to be deleted" "$(ls "$BACKUP/new")"
await 20 2 eval 'files | wc -l'
expect 600 "$(stat -c %a "$(files | tail -1)")"
[ -e "$BACKUP/new/notes" ] || wrong "another file was deleted"
run as alice muster snapshot list
expect_part '1: muster: error: c1: Access/permission denied' "$RC: $ERR"

# A disk of which less than half is free.
mkdir "$DIR/small" && mount -t tmpfs -o size=8m small "$DIR/small"
head -c 5M /dev/zero >"$DIR/small/other"
mount --bind "$DIR/small" "$BACKUP"
await 20 '*c1:*make room*' muster snapshot list
expect '' "$(find "$BACKUP/new" -type f -size +0)"
rm "$BACKUP/other"
await 20 '?*' files

# A new cluster with the same names neither counts nor deletes the snapshots of the old one.
unset SCENARIO_KILL_LEADER
for name in "${CONTROLLERS[@]}"; do
  kill -9 "$(cat "$DIR/run/$name.pid")"
  until_true 60 "the end of $name" is_gone "$name" || exit 1
done
old=("$BACKUP"/new/plain-c1-*.snapshot)
rm -r "$DIR"/state/*
start_controller c1
must muster init
await 20 '?*' files
first=$(files | head -1)
eventually 20 test ! -e "$first" || fail "the new cluster's first snapshot to be deleted" "$(ls "$BACKUP/new")"
for file in "${old[@]}"; do [ -e "$file" ] || wrong "$file of the old cluster was deleted"; done
