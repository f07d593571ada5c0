#!/bin/bash
# After `muster import slurm`, sacctmgr, sshare, sacct and sreport answer as the old site did. A second import counts
# nothing twice, and takes over what has changed.
# docs/operating/move-from-slurm.md. The exports and the answers are those of Slurm 22.05: old-site/record
HERE=$(dirname "$(readlink -f "$0")")
. "$HERE/../lib/scenario.sh"
. "$HERE/../lib/guides.sh"
. "$HERE/old-site/questions.bash"
start_site policy PriorityDecayHalfLife=0 PriorityUsageResetPeriod=NONE PrivateData=none
cp -r "$HERE/old-site/." "$WORK"
# The reports end in May 2024. Counting the hours of the nodes since then would take most of this scenario's time.
echo 1714521600 | tee first/until >later/until

expect_answers() {
  expect '' "$(diff <(comparable "$1.answers") <(ask_all 2>&1 | comparable) | head -5)" "differences from Slurm"
}

run as alice muster import slurm --from first
expect_part '1: muster: error: Access/permission denied' "$RC: $ERR"
must muster import slurm --from first --dry-run
expect_part ' 17 new, 0 known' "$OUT"
expect 'root ' "$(sacctmgr -nP show account format=account) $(sacct -an -S 2024-01-01)" "after a dry run"

must muster import slurm --from first
expect 'lattice|bob' "$(sacctmgr -nP list assoc partition=attic format=account,user)" "a partition that only Slurm has"
expect_answers first
expect 'two?lines' "$(sacct -nPX -j 5001 -o jobname)"
must muster import slurm --from first
expect_match '.* 0 changes.* 0 new, 17 known.*' "$OUT"
expect_answers first

must muster import slurm --from later
expect_match '.* 1 new, 17 known.*wait or run in Slurm: 5017.*kept \(--delete deletes them\): user alice of arts.*' "$OUT"
must muster import slurm --from later --delete
expect_answers later

# The reports of docs/operating/accounts.md need a cluster with a past.
read_guides operating root
transcript accounts 'Usage reports and billing'

# Usage of the cluster's own jobs stays, and they get no id of the old site.
usage=$(share music carol rawusage)
submit carol -A music --wrap 'sleep 2'
[ "$JOB" -gt 10005000 ] || fail "an id after the gap" "$JOB"
await_end "$JOB"
own=$(share music carol rawusage)
[ "$own" -gt "$usage" ] || fail "more usage than $usage" "$own"
must muster import slurm --from later
expect "$own" "$(share music carol rawusage)"
