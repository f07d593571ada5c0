#!/bin/bash
# Without controllers and witnesses, the nodes freeze their jobs, which continue afterwards
# (docs/internals/failures.md#frozen-jobs).
# n2 also loses its network, so its task waits for NFS when the lease ends. The watchdog resets neither node.
. "$(dirname "$0")/lib/test.sh"

# Witnesses need four nodes.
add_lines fence.conf 'ProofOfDeath=witness LeaseSec=60 WatchdogDevice=/dev/watchdog'
configure 'NodeName=spare[1-2] CPUs=1 State=DRAIN Reason=witness'
at_end each "$SPARES" power_off
each "$SPARES" start_host
each "$SPARES" install_packages 1
each "$SPARES" join_as node
await_leases

start_ticker n2 -w n2
without_nfs=$JOB
start_ticker n1 -w n1
events=/sys/fs/cgroup$(guest n1 "cut -d: -f3 /proc/\$(pgrep -o -x ticker)/cgroup")/cgroup.events

end_outage() {
  mend_network n2
  each "$SPARES" mend_network
  each "$CONTROLLERS" must_on 'systemctl start muster-controller'
}
at_end end_outage
each "n2 $SPARES" cut_network
each "$CONTROLLERS" must_on 'systemctl stop muster-controller'
await 100 '*frozen 1' guest n1 cat "$events"
before=$(ticks 1 n1)
# The guard and the watchdog would act within this time.
sleep 15
expect "$before" "$(ticks 1 n1)" "the lines of a frozen task"

end_outage
finish_ticker 1 n1
JOB=$without_nfs
finish_ticker 1 n2
