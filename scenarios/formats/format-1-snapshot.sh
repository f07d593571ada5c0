#!/bin/bash
# A snapshot of format 1 is refused by its format. The converted one restores all that it had. One with a running job
# needs --force, and a node refuses a spool of format 1 in which a job runs.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 1
rm -r "$DIR"/state/*

for verb in inspect restore; do
  run muster-controller --name c1 "--$verb" "$DIR/last.snapshot"
  expect_match "1 .*: it has format 1, and this program reads format 2. The data is intact: convert it with muster-migrate" "$RC $ERR"
done

run migrate "$DIR/running.snapshot" new
expect_match "1 .*running.snapshot was not converted: jobs have not ended: 1\. .* add --force" "$RC $ERR"
expect '' "$(ls -A)" "files after a refusal"
run migrate --force "$DIR/running.snapshot" forced
expect "0 muster-migrate: warning: jobs have not ended: 1" "$RC $ERR"
run muster snapshot inspect forced
expect_match ".* 1 Jobs.* 2 Steps.*" "$OUT"
# The reader of this pipe has gone.
exec {gone}> >(:)
wait $!
muster snapshot inspect forced >&"$gone" || fail "a quiet end without a reader" "exit code $?"

head -c -100 "$DIR/last.snapshot" >truncated
run migrate truncated new
expect_match "1 .*: the snapshot is truncated: its end is missing" "$RC $ERR"
run migrate "$DIR/last.snapshot" forced
expect_match "1 .*: forced exists already" "$RC $ERR"

run migrate "$DIR/last.snapshot" new
read -r index _ < <(tail -n 1 "$FORMATS/1/digests")
expect_match "0 new has format 2 now: cluster plain as of entry $index, 17 jobs, 6 nodes, next job id 18\..*" "$RC $OUT$ERR"
muster snapshot restore new --name c1 >restore.out 2>&1 || fail "a restore" "$(cat restore.out)"
start_controllers
expect_listings 1

cp "$DIR/running.journal" "$DIR/spool/n1/journal"
run muster-noded -D -N n1
expect_match "1 .*spool/n1: it has format 1, and this program reads format 2\. .* job 1 has not: .*" "$RC $ERR"
cmp "$DIR/running.journal" "$DIR/spool/n1/journal" || fail "the old journal" "another"
