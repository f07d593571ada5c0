#!/bin/bash
# A muster init that overlaps another one finds the cluster, as a later one does. muster dev repeats a slow one.
# Muster's own: docs/operating/install.md
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
make_directory
add_users
write_site plain
ip link set lo up
start_munged || exit 1
start_controller c1
await 60 '*serving name*' cat "$DIR/log/c1.out"

# All of them learn at the same moment that there is no cluster yet.
kill -STOP "$(cat "$DIR/run/c1.pid")"
inits=()
for n in 1 2 3 4; do
  muster init >"init.$n" 2>&1 &
  inits+=($!)
done
sleep 1
kill -CONT "$(cat "$DIR/run/c1.pid")"
for pid in "${inits[@]}"; do wait "$pid" || fail "each init to succeed" "$(cat init.*)"; done
expect '1 3' "$(cat init.* | grep -c 'was created') $(cat init.* | grep -c 'already exists')"
