#!/bin/bash
# The advice for a controller that is stopped, hangs, is cut off, or lacks disk space or memory ends the finding.
# docs/operating/monitor.md: Check the cluster
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
# The disk of c3 is mounted where the prepared rows would be put.
unset SCENARIO_ROWS
write_site_files() { mount --mkdir -t tmpfs -o size=200m,mode=700 disk "$DIR/state/plain/c3"; }
start_site plain

kill_daemons c2 c3
advised 'FAILED controllers this host: no leader answers' 'run "muster status"'
await 20 '*No answer from c2, c3: start the controller*' muster status
start_again c2
await_cure
advised 'FAILED controllers c3: no answer at' 'start muster-controller there, and open SlurmctldPort'
start_again c3
await_cure

kill -STOP "$(<"$DIR/run/c3.pid")"
advised 'FAILED controllers c3: the controller hangs' 'read its log, and restart it'
kill_daemons c3
start_again c3
await_cure

await 30 '*c\[1-3\]: votes*' findings
make_leader c1
refuse_connections 'ip daddr 127.0.0.3 tcp dport 6820'
advised 'FAILED controllers c3: the leader sees it as unreachable' 'see its log, and open muster_replica_port'
await 10 '*Controller c1 does not reach c3 at muster_replica_port*' muster status
expect '' "$(findings | grep '^ok disks c[^n]*3')" "a claim about the disk of a silent controller"
allow_connections
await_cure

must fallocate -l "$(($(df -B1 --output=avail "$DIR/state/plain/c3" | tail -n 1) - 20000000))" "$DIR/state/plain/c3/filler"
advised 'FAILED disks c3' 'free space at StateSaveLocation'
rm "$DIR/state/plain/c3/filler"
await_cure

sed 's/^MemAvailable:.*/MemAvailable: 1024 kB/' /proc/meminfo >meminfo
must mount --bind meminfo /proc/meminfo
advised 'FAILED controllers .*1 MiB of free memory' 'see docs/operating/controllers.md, Health checks'
expect_in_manual controllers 'Health checks' '64 MiB'
must umount --lazy /proc/meminfo
await_cure
