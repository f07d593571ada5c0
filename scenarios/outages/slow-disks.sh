#!/bin/bash
# All disks become slow, and the leader dies. Another one is elected.
# docs/reference/guarantees.md: P9
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
need cc
eval "plain_$(declare -f start_controller)"
# shellcheck disable=SC2317 # start_site calls it
start_controller() {
  [ -e "$DIR/slow-sync.so" ] || cc -shared -fPIC -o "$DIR/slow-sync.so" "$SCENARIOS/outages/slow-sync.c" || exit 1
  LD_PRELOAD=$DIR/slow-sync.so SLOW_DISK=$DIR/slow plain_start_controller "$1"
}
start_site plain
make_leader c1

touch "$DIR/slow"
kill_daemons c1
expect_accepted "with syncs of 300 ms"
