# Flipped bytes in the files of RocksDB, for chaos-tests/loss.
# shellcheck shell=bash

# flip FILE: inverts one byte at a random place.
flip() {
  local at byte
  at=$((SRANDOM % $(stat -c %s "$1")))
  byte=$(od -An -tu1 -j "$at" -N1 "$1")
  printf '%b' "\\0$(printf %o $((byte ^ 255)))" | dd of="$1" bs=1 seek="$at" conv=notrunc status=none
}

is_repaired() { timeout 20 muster audit --kind controllers | grep -q "repaired-replica .*name=$1" && all_vote; }

# flips: the leader and then a follower of five are killed, and start with a flipped byte in each table file and
# write-ahead log. Two are the most that the bounds of P15 allow.
flips() {
  local name file began longest=0 first=
  cluster 5
  clients
  for _ in leader follower; do
    sleep 3
    if [ -z "$first" ]; then name=$(leader); else name=$(followers | grep -vx "$first" | head -n 1); fi
    first=$name
    down "$name"
    while read -r file; do flip "$file"; done < <(find "$DIR/state/demo/$name" -size +0 \( -name '*.sst' -o -name '*.log' \))
    began=$SECONDS
    up "$name"
    until_true 60 "the repair of $name" is_repaired "$name" || exit 1
    longest=$((SECONDS - began > longest ? SECONDS - began : longest))
  done
  verdict "2 stores with flipped bytes, each repaired within $longest s"
}
