#!/bin/bash
# The job of a paused guest runs again elsewhere after the lease. When the guest wakes up, it ends the old run,
# and is drained until it reboots. The old run does not harm the new one.
. "$(dirname "$0")/lib/test.sh"
add_lines fence.conf 'ProofOfDeath=lease LeaseSec=30'
configure SlurmdTimeout=30
await_leases

start_ticker n1
at_end restart_guest n1
at_end unpause n1
pause n1
await_ticks 2 n2
unpause n1
await 100 0 guest n1 pgrep -c -u alice
await 100 "Outlived its lease: job $JOB*" node_reason n1
finish_ticker 2 n2
