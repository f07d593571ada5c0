#!/bin/bash
# A node whose spool hangs gets other witnesses, and then the site changes LeaseSec. The node can store neither change,
# and keeps its job all the same.
# docs/operating/automation.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
need bindfs
[ -c /dev/fuse ] || { echo "it needs FUSE" && exit 77; }
mkdir "$DIR/disk" "$DIR/spool/n1"
start disk bindfs -f "$DIR/disk" "$DIR/spool/n1"
until_true 10 "the spool" mountpoint -q "$DIR/spool/n1" || exit 1
start_machines 6 ProofOfDeath=witness LeaseSec=20 || exit 1
await_witnesses
run_writer
disk=$(cat "$DIR/run/disk.pid")

kill -STOP "$disk"
machine n2 off
await 60 "draining SlurmdSpoolDir*" sinfo -hn n1 -o '%T %E'
await 30 'down*' sinfo -hn n2 -o %T
expect_first_attempt_alone "after a witness has failed"

sed -i s/LeaseSec=20/LeaseSec=15/ "$DIR/etc/fence.conf"
must scontrol reconfigure
sleep 21
expect_first_attempt_alone "one lease after the change of LeaseSec"
expect draining "$(sinfo -hn n1 -o %T)" "the node, which still answers"

kill -CONT "$disk"
await 30 '*none' sinfo -hn n1 -o '%T %E'
expect_first_attempt_alone "after the spool has answered"
