#!/bin/bash
# The file system of a node's spool hangs. That silences the daemon and blocks the supervisor. The job ends with the
# lease all the same, before it runs elsewhere. The kill was in time, so the node returns to service.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
need bindfs
[ -c /dev/fuse ] || { echo "it needs FUSE" && exit 77; }
mkdir "$DIR/disk" "$DIR/spool/n1"
start disk bindfs -f "$DIR/disk" "$DIR/spool/n1"
until_true 10 "the spool" mountpoint -q "$DIR/spool/n1" || exit 1
start_machines 2 ProofOfDeath=lease LeaseSec=10 || exit 1
await 30 '*Nodes that keep a lease: n\[1-2\]' muster fence list
run_writer
# A supervisor that is stopped stands for one that waits for the spool.
supervisor=$(pgrep -nf "stepd $DIR/spool/n1/")
kill -STOP "$supervisor" "$(cat "$DIR/run/disk.pid")"
await_second_attempt 40
kill -CONT "$supervisor" "$(cat "$DIR/run/disk.pid")"
expect 0 "$(interleaved_lines)" "lines of the first attempt after the second had begun"
await 30 idle sinfo -hn n1 -o %T
expect "" "$(grep ALERT "$DIR/log/n1.out")"
