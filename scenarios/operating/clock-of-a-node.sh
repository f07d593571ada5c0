#!/bin/bash
# A node whose clock is wrong is refused by name, is drained with that reason, and resumes when its clock is right.
# docs/operating/troubleshoot.md
. "$(dirname "$0")/../lib/scenario.sh"
faketime=$(compgen -G '/usr/lib/*/faketime/libfaketime.so.1') || need libfaketime
start_site plain

# munged puts the time into credentials, so n1 gets one of its own, with the same key.
mkdir -p "$DIR"/own/{etc,run,log}
cp -p "$DIR/etc/munge.key" "$DIR/own/etc"
echo -1h >"$DIR/own/clock"
(DIR=$DIR/own && LD_PRELOAD=$faketime FAKETIME_TIMESTAMP_FILE=$DIR/clock FAKETIME_NO_CACHE=1 start_munged) || exit 1
sed "s,$DIR/run/munge.sock,$DIR/own/run/munge.sock," "$SLURM_CONF" >"$DIR/etc/n1.conf"
kill "$(cat "$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1 || exit 1
start n1 muster-noded -D -f "$DIR/etc/n1.conf" -N n1

await 40 'drained* Refused: *credential expired*' sinfo -hn n1 -o '%T %E'
expect_part 'credential expired' "$(grep -h 'a node was refused node="n1"' "$DIR"/log/c?.out)"
advised 'FAILED nodes n1: Refused' 'see docs/operating/troubleshoot.md, A node is refused'
expect_in_manual troubleshoot 'A node is refused' 'credential expired'
echo +0 >"$DIR/own/clock"
await 40 idle sinfo -hn n1 -o %T
await_cure
must as alice srun -w n1 true
