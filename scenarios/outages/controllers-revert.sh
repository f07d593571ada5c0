#!/bin/bash
# The disks of all controllers go back to an earlier image. No job ends or runs again, no id is given twice, and the
# controllers say so until a forced recovery adopts the jobs. An ordinary restart of all controllers raises no alarm.
# docs/operating/backup.md: Controllers that are behind their nodes
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
write_site_files() {
  printf '#!/bin/sh\necho on >>%s/primary\n' "$RECORDS" >"$BIN/on"
  chmod 755 "$BIN/on"
}
start_site plain SlurmctldPrimaryOnProg=/run/scenario/bin/on

BEHIND='cannot serve: the controllers are behind their nodes'
WAIT="until [ -e $WORK/end ]; do sleep 0.2; done"
revert() {
  kill_daemons "${CONTROLLERS[@]}"
  rm -r "$DIR/state"
  cp -a "$DIR/image" "$DIR/state"
  : >"$RECORDS/primary"
  start_again "${CONTROLLERS[@]}"
}

submit alice -w n3 --begin=now+1hour --wrap "echo ran >>$WORK/payments" && paid=$JOB
kill_daemons "${CONTROLLERS[@]}"
cp -a "$DIR/state" "$DIR/image"
start_again "${CONTROLLERS[@]}"
must scontrol update JobId="$paid" StartTime=now
await_state "$paid" COMPLETED
submit alice -w n1 --wrap "srun bash -c 'touch $WORK/began; $WAIT'" && training=$JOB
as bob srun -w n2 bash -c "touch $WORK/attached; $WAIT" >"$DIR/log/srun.out" 2>&1 &
interactive=$!
eventually 20 ls began attached || fail "two steps" "$(squeue)"

# This submit meets the first leader before any node has come by itself.
revert
batch carol -H >next-id 2>&1 &
submitting=$!
await 30 "*c1 $BEHIND*c2 $BEHIND*c3 $BEHIND*" muster status
run muster status
expect 1 "$RC" "the exit code of muster status"
run muster doctor
expect_match "1 .*behind their nodes.*" "$RC $OUT" "muster doctor"
kill_leader
await 30 "*c1 $BEHIND*c2 $BEHIND*c3 $BEHIND*" muster status
expect '' "$(grep -x '[0-9]*' next-id)" "an id from the outdated state"
expect '' "$(cat "$RECORDS/primary")" "runs of SlurmctldPrimaryOnProg with the outdated state"

# The way on.
advised 'FAILED controllers .*behind their nodes' 'leave the nodes running, and follow docs/operating/backup.md'
expect_in_manual backup 'Controllers that are behind their nodes' recover
kill_daemons "${CONTROLLERS[@]}"
must muster-controller --name c1 --recover --accept-loss
rm -r "$DIR"/state/plain/c[23]
start_again "${CONTROLLERS[@]}"
await 30 '*All nodes have reported.' muster snapshot adopted
wait $submitting
expect_match '100000[0-9]' "$(tail -1 next-id)" "the id of the submit that has waited"
expect RUNNING "$(queued "$training")" "the job that began after the image"
touch end
await_state "$training" COMPLETED
wait $interactive
expect 0 $? "the exit code of the interactive srun"
expect 1 "$(wc -l <payments)" "runs of the job that had completed"
must muster status
await_cure

# Now the image is of an older generation than the nodes have.
revert
await 30 '*cannot serve: the nodes follow another generation*' muster status
