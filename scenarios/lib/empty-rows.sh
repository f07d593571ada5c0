#!/bin/bash
# Writes the empty rows of a new controller into the folder SCENARIO_ROWS. RocksDB takes half a second to create their
# column families, which would be a third of a scenario's processor time. So `scenarios/run` has them created once.
. "$(dirname "$0")/scenario.sh"
CONTROLLERS=(c1)
make_directory
add_users
write_site plain TLSType=tls/none
ip link set lo up
start_munged || exit 1
start_controller c1
muster init || exit 1
# The rows of the new cluster are still in memory, and are lost here.
kill -9 "$(cat "$DIR/run/c1.pid")"
until_true 60 "the end of c1" is_gone c1 || exit 1
ROWS=$DIR/state/plain/c1/rows-1
! compgen -G "$ROWS/*.sst" && cp -r "$ROWS" "$SCENARIO_ROWS"
