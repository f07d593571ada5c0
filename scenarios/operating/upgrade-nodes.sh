#!/bin/bash
# `muster upgrade nodes` restarts the daemons whose program was replaced, stops at a failure, and keeps jobs running.
# docs/operating/upgrade.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

# install_script VERSION: a program that prints this version, and fails at anything else.
install_script() {
  rm "$BIN/muster-noded"
  printf '#!/bin/sh\n[ "$1" = --version ] && echo "slurm 1 (muster-noded %s)"\n' "$1" >"$BIN/muster-noded"
  chmod +x "$BIN/muster-noded"
}
children() { ps -o stat= --ppid "$(<"$DIR/run/$1.pid")"; }

submit alice -w n2 --wrap "until [ -e $WORK/go ]; do sleep 0.1; done; exit 7"
await_state $JOB RUNNING
await 20 '*Safe to upgrade. Next: no upgrade is under way*' muster upgrade check
must muster upgrade nodes
expect "all nodes that were asked run the installed program" "$OUT"
run as alice muster upgrade nodes --force
expect_part "n1: only root and SlurmUser may upgrade nodes" "$ERR"

# No daemon restarts into a program that does not run, or that is newer than a controller.
cp "$BIN/muster-noded" "$DIR/new" && umount --lazy "$BIN/muster-noded"
run muster upgrade nodes
expect_part "n1: $BIN/muster-noded does not run: Permission denied" "$RC: $ERR"
install_script 999.0.0
run muster upgrade nodes
expect_part "999.0.0 is installed on n[1-4], but a controller runs" "$ERR"

# The first batch fails, so there is no second one.
install_script 0.0.1
run muster upgrade nodes --timeout 1
expect_match "1 .*n1 did not register again within 1 s.*Not restarted: n\[2-4\].*" "$RC $ERR"
until_true 60 "the end of n1" is_gone n1 || exit 1
run muster upgrade check
expect_match "1 .*Not safe to upgrade:.*n1 does not answer.*" "$RC $OUT"

mv "$DIR/new" "$BIN/muster-noded"
start_node n1
await 20 '*Next: run "muster upgrade nodes": a new program is installed on n\[2-4\].' muster upgrade check
must muster upgrade nodes --batch 2
expect "restarted n[2-3] (2 of 3) / restarted n4 (3 of 3)" "$(head -n 2 <<<"$OUT" | one_line)"
expect "$BIN/muster-noded" "$(readlink "/proc/$(<"$DIR/run/n2.pid")/exe")" "the same process runs the new file"
touch "$WORK/go"
await_end $JOB
expect "7:0 0" "$(shown job $JOB ExitCode) $(shown job $JOB Restarts)"
await 10 '' children n2

kill -9 "$(<"$DIR/run/c3.pid")"
await 20 '*Not safe to upgrade:*c3 does not answer*' muster upgrade check
