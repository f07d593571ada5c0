#!/bin/bash
# The watchdog resets a node whose daemon hangs, and no other (docs/operating/failed-nodes.md).
. "$(dirname "$0")/lib/test.sh"
add_lines fence.conf 'ProofOfDeath=lease LeaseSec=100 WatchdogDevice=/dev/watchdog'
configure SlurmdTimeout=100
await_leases
await_watchdog() { await 100 "$2" guest "$1" cat /sys/class/watchdog/watchdog0/state; }
boot1=$(boot_id n1)
boot2=$(boot_id n2)

# The lease of n2 runs out during the rest of the test.
submit -w n2 -D /tmp -o /dev/null --no-requeue --wrap 'exec sleep infinity'
cut_off=$JOB
await 100 1 guest n2 pgrep -c -u alice -x sleep
await_watchdog n2 active
at_end mend_network n2
cut_network n2

start_ticker n1 -w n1
await_watchdog n1 active
must_on n1 'systemctl stop muster-noded'
await_watchdog n1 inactive
must_on n1 'systemctl start muster-noded'
await_watchdog n1 active
must_on n1 'sync; systemctl kill --kill-whom=main -s KILL muster-noded'
# The device's time-out is ten seconds.
await_ticks 1 n1 12
expect "$boot1" "$(boot_id n1)" "the boot after a stop and a kill of the daemon"

must_on n1 'systemctl kill --kill-whom=main -s STOP muster-noded'
await_boot n1 "$boot1"
finish_ticker 2 n1

await 100 NODE_FAIL admin sacct -nXPo state -j "$cut_off"
mend_network n2
await_node n2 idle
expect "$boot2" "$(boot_id n2)" "the boot of a node that has killed its steps in time"
