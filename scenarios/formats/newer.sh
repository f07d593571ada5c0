#!/bin/bash
# A program that meets a newer format names it, and changes nothing.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
unpack 2
newer='it has format 3, and this program reads format 2. The data is intact: use the newer version of Muster'
export MUSTER_HOME=$DIR/home

# refuses FOLDER COMMAND...
refuses() {
  local before
  echo 3 >"$1/format"
  before=$(find "$1" -type f -exec cksum {} +)
  run "${@:2}"
  expect_match "1 .*$1(:| was not converted:) $newer.*" "$RC $ERR"
  expect "$before" "$(find "$1" -type f -exec cksum {} +)" "the files of $1"
  rm "$1/format"
}

refuses "$DIR/state/pol/c1" muster-controller -D --name c1
refuses "$DIR/state/pol/c1" migrate "$DIR/state/pol/c1"
refuses "$DIR/spool/n1" muster-noded -D -N n1
mkdir "$MUSTER_HOME" && echo pol >"$MUSTER_HOME/cluster.name"
refuses "$MUSTER_HOME" muster-controller -D --name c1
refuses "$MUSTER_HOME" muster-noded -D -N n1
refuses "$MUSTER_HOME" squeue

sed -i '1s/journal 1$/journal 2/' "$DIR/spool/n2/journal"
run muster-noded -D -N n2
expect_match "1 .*journal is a journal of version 2: use the newer version of Muster" "$RC $ERR"
sed '1s/^MUSTSNP1/MUSTSNP2/' "$DIR/last.snapshot" >newer.snapshot
run muster snapshot inspect newer.snapshot
expect_match "1 .*the file has version 2: use the newer version of Muster" "$RC $ERR"
