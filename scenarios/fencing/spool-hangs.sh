#!/bin/bash
# The file system of a node's spool hangs. The node keeps its lease and its job, also through a failover, and is drained
# until the spool answers. If its daemon and the supervisor stand still as well, the job ends with the lease, before it
# runs elsewhere.
# docs/operating/nodes.md, docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
. "$(dirname "$0")/../lib/outages.sh"
need bindfs
[ -c /dev/fuse ] || { echo "it needs FUSE" && exit 77; }
mkdir "$DIR/disk" "$DIR/spool/n1"
start disk bindfs -f "$DIR/disk" "$DIR/spool/n1"
until_true 10 "the spool" mountpoint -q "$DIR/spool/n1" || exit 1
start_machines 2 ProofOfDeath=lease LeaseSec=10 || exit 1
await 30 '*Nodes that keep a lease: n\[1-2\]' muster fence list
run_writer
disk=$(cat "$DIR/run/disk.pid")

# Only the spool hangs. The drain comes after three checks, so later than the lease would have ended.
kill -STOP "$disk"
until_true 60 "a leader" find_leader || exit 1
first=$LEADER
kill_daemons "$first"
await 60 "draining SlurmdSpoolDir $DIR/spool/n1 does not answer (health check)" sinfo -hn n1 -o '%T %E'
start_again "$first"
await 30 "*n1: SlurmdSpoolDir: $DIR/spool/n1 does not answer*" muster doctor --no-jobs
expect_first_attempt_alone "while the spool hangs"
kill -CONT "$disk"
await 30 '*none' sinfo -hn n1 -o '%T %E'
expect_first_attempt_alone "after the spool has answered"

# A supervisor that is stopped stands for one that waits for the spool.
supervisor=$(pgrep -nf "stepd $DIR/spool/n1/")
daemon=$(pgrep -of "$DIR/bin/muster-noded -D .* -N n1")
kill -STOP "$supervisor" "$daemon" "$disk"
await_second_attempt 40
kill -CONT "$supervisor" "$daemon" "$disk"
expect 0 "$(interleaved_lines)" "lines of the first attempt after the second had begun"
await 30 idle sinfo -hn n1 -o %T
expect "" "$(grep ALERT "$DIR/log/n1.out")"
