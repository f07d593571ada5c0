#!/bin/bash
# A node whose munged has died is drained with that reason, and resumes by itself when munged is back.
# docs/operating/security.md
. "$(dirname "$0")/../lib/scenario.sh"
# Without munged, a node cannot register with a new leader. It is then not responding, and gets no jobs either.
unset SCENARIO_KILL_LEADER
start_site plain

# n1 gets a munged of its own, with the same key.
mkdir -p "$DIR"/own/{etc,run,log}
cp -p "$DIR/etc/munge.key" "$DIR/own/etc"
start_own_munged() { (DIR=$DIR/own && start_munged) || exit 1; }
start_own_munged
sed "s,$DIR/run/munge.sock,$DIR/own/run/munge.sock," "$SLURM_CONF" >"$DIR/etc/n1.conf"
kill "$(cat "$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1 || exit 1
start n1 muster-noded -D -f "$DIR/etc/n1.conf" -N n1
must as alice srun -w n1 true

kill "$(cat "$DIR/own/run/munged.pid")"
await 40 'drained *[Mm]unge*' sinfo -hn n1 -o '%T %E'
start_own_munged
await 30 idle sinfo -hn n1 -o %T
must as alice srun -w n1 true
