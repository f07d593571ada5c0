#!/bin/bash
# A controller refuses a store of format 1 and leaves it alone. After muster-migrate it has all that it had, and the
# cluster continues with the spools of its nodes.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
need jq
unpack 1
stores=$DIR/state/plain
levels_of_controllers() { muster upgrade status --json | jq '.replicas[].feature_level' | xargs; }
newest=$(sed -nE 's/^\| ([0-9]+) \|.*/\1/p' "$SCENARIOS/../docs/reference/feature-levels.md" | tail -n 1)

before=$(checksums "$stores/c1")
run muster-controller -D --name c1
expect_match "1 .*$stores/c1: it has format 1, and this program reads format 2. The data is intact: convert it with muster-migrate" \
  "$RC $ERR"
expect "$before" "$(checksums "$stores/c1")" "the files of the refused store"

# root converts a store of SlurmUser.
chown -R carol: "$stores/c2"
for name in "${CONTROLLERS[@]}"; do
  run migrate "$stores/$name"
  expect_match "0 $stores/$name has format 2 now: cluster plain as of entry [0-9]+, 17 jobs, 6 nodes, next job id 18\..*has risen from 2 to 14\..*" \
    "$RC $OUT$ERR"
done
expect '' "$(find "$stores/c2" ! -user carol)" "files of another user"
chown -R root: "$stores/c2"
expect "$(grep -E '\.(sst|log)$' <<<"$before" | cut -d' ' -f1,2)" \
  "$(checksums "$stores/c1/format-1" | grep -E '\.(sst|log)$' | cut -d' ' -f1,2)" "the copy of the old store"
run migrate "$stores/c1"
expect "0 $stores/c1 has format 2 already. Nothing was written." "$RC $OUT"

start_controllers
run migrate "$stores/c1"
expect_part "in use by another process" "$ERR"
expect_listings 1
expect 2 "$(muster config history | grep -c '^ *[0-9]')" "configuration versions"

submit bob -H
expect 18 "$JOB" "the next job id"

for name in n1 n2 n3 n4 n5 n6; do start_node "$name"; done
expect_waiting_jobs_to_run
must scontrol release "$(squeue -h -n half-done -t PD -o %F)"
await 30 '' squeue -h -n half-done
expect '' "$(cd "$DIR/spool" && ls -d n1/job00017 n1/steps/17.* 2>/dev/null)" "files of format 1 in the spool"

# Each controller reports its feature level when it starts.
await 30 "$newest $newest $newest" levels_of_controllers
must muster upgrade finish
expect "$newest" "$(muster upgrade status --json | jq .feature_level)"
