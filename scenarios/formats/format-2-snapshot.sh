#!/bin/bash
# A snapshot of format 2 has the recorded digest, and a cluster that is restored from it lists what was listed then.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2
rm -r "$DIR"/state/*
read -r index digest < <(tail -n 1 "$FORMATS/2/digests")
run muster snapshot inspect "$DIR/last.snapshot"
expect_match ".*entry +$index of .*digest +$digest.*" "$OUT"
muster snapshot restore "$DIR/last.snapshot" --name c1 >restore.out 2>&1 || fail "a restore" "$(cat restore.out)"
start_controllers
expect_listings 2
