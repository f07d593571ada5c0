#!/bin/bash
# The advice for a node with another version ends the finding.
# docs/operating/monitor.md: Check the cluster
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain

# A copy of the program gets the version of the previous release. The compiler may have stored the last character of that text apart.
version=$(muster-noded --version | sed 's/.* \(.*\))/\1/')
prefix=${version:0:4}
previous=0.$((${prefix:2:1} - 1)).
sed "s/${prefix//./\\.}/$previous/g" "$BIN/muster-noded" | install /dev/stdin "$DIR/muster-noded"
kill_daemons n1
start n1 "$DIR/muster-noded" -D -N n1
advised "warning versions n1: ${previous//./\\.}" 'finish the upgrade: muster upgrade check'
must muster upgrade check
expect_part 'muster upgrade nodes' "$OUT"
install "$BIN/muster-noded" "$DIR/muster-noded"
must muster upgrade nodes
await_service n1
