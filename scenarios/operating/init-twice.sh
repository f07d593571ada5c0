#!/bin/bash
# Without packages, muster init founds no cluster without TLS, and none with settings that nobody has accepted. Hosts join.
# A muster init that overlaps another one finds the cluster, as a later one does. muster dev repeats a slow one.
# Muster's own: docs/operating/install.md
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
# There is no leader to kill until the last steps.
unset SCENARIO_KILL_LEADER
make_directory
add_users
write_site plain MCSPlugin=mcs/user
export MUSTER_HOME=$DIR/home
ip link set lo up
start_munged || exit 1
start_controller c1
await 60 '*serving name*' cat "$DIR/log/c1.out"

# stops PATTERN [OPTION]...
stops() {
  run muster init "${@:2}"
  expect_match "1 .*no cluster was created.*$1.*" "$RC $ERR"
}

stops 'NOT ENFORCED.*MCSPlugin'
stops 'init --prepare.*TLSType=tls/none' --force
must muster adopt "$DIR/etc" --force
chmod 600 "$DIR/etc/plain.conf"
stops 'plain.conf *not all users can read' --prepare
chmod 644 "$DIR/etc/plain.conf"
must muster init --prepare --name c1
kill -9 "$(cat "$DIR/run/c1.pid")"
until_true 60 "the end of c1" is_gone c1 || exit 1
rm "$DIR/log/c1.out"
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

# The node has no files of its own.
must env -u SLURM_CONF "MUSTER_HOME=$DIR/node" muster join --name n1 "$(sed -n 's/^  muster join //p' init.* | tail -1)"
start n1 env "MUSTER_HOME=$DIR/node" muster-noded -D -f "$DIR/node/conf/slurm.conf" -N n1
await 30 idle sinfo -hn n1 -o %T
