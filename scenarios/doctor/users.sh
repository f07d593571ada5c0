#!/bin/bash
# The doctor warns of a user whom the leader cannot look up. Only a name service that fails makes a controller unhealthy.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need cc
write_site_files() { cc -shared -fPIC -o "$BIN/directory.so" "$SCENARIOS/doctor/directory.c" -ldl || exit 1; }
start_controller() { LD_PRELOAD=$BIN/directory.so start "$1" "$BIN/muster-controller" -D -f "$SLURM_CONF" --name "$1"; }
start_site plain

# A uid that somebody only names has not authenticated.
touch "$DIR/ldap-hangs"
run sbatch --uid=4711 --wrap true
expect "1 " "$RC $(findings | grep 'look-up of users')" "after a submit for another user"

expect_refusal bob 'Invalid user id'
# A user from the cache does not end the finding.
submit alice -H
advised 'warning names c1: the look-up of users, .* uid 1002 .* has no such user' \
  'make "getent passwd UID" work there (is sssd offline?), and let the user submit again'
await 10 '*failed: 0,*' findings
rm "$DIR/ldap-hangs"
eventually 20 batch bob -H || wrong "bob cannot submit"
is_cured || fail "no finding" "$(findings)" "after bob has submitted"

touch "$DIR/sssd-is-stopped"
advised 'FAILED names c1: the name service does not answer' 'fix the look-up of users there'
rm "$DIR/sssd-is-stopped"
await_cure
