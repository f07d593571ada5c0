#!/bin/bash
# The advice for a drained node puts it back into service. It promises that the node returns by itself only if it does.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
write_site_files() {
  put_program "$BIN/epilog"
  mount --mkdir -t tmpfs -o size=200m,mode=755 spool "$DIR/spool/n2"
}
start_site plain Epilog=/run/scenario/bin/epilog MaxNodeCount=9

# Only an operator ends the drain after an epilog.
put_program "$BIN/epilog" 'exit 1'
must srun -w n1 true
advised 'FAILED nodes n1: Epilog error' \
  "remove the cause, which the node's log may name. Then: scontrol update NodeName=NAME State=RESUME"
await 10 "*$BIN/epilog*" cat "$DIR/log/n1.out"
put_program "$BIN/epilog"
must scontrol update NodeName=n1 State=RESUME
await_service n1

must scontrol update NodeName=n1 State=DRAIN Reason=fan
advised 'warning nodes n1: out of service: fan' 'if that is over: scontrol update NodeName=NAME State=RESUME'
must scontrol update NodeName=n1 State=RESUME
await_service n1

must fallocate -l "$(($(df -B1 --output=avail "$DIR/spool/n2" | tail -n 1) - 1000000))" "$DIR/spool/n2/filler"
advised 'FAILED disks n2: SlurmdSpoolDir' 'check SlurmdSpoolDir there'
rm "$DIR/spool/n2/filler"
await_service n2

# The node has no such device, so its health check fails.
write_for_node fence.conf ProofOfDeath=lease LeaseSec=300 WatchdogDevice=/dev/missing/watchdog
advised 'FAILED nodes n\[1-4\]: .*missing.*health check' 'remove the cause; the node then returns by itself'
write_for_node fence.conf ProofOfDeath=lease LeaseSec=300
await_service n3

must scontrol create NodeName=k1 CPUs=1 State=External
must scontrol update NodeName=k1 State=DRAIN Reason=cordoned
advised 'warning nodes k1: external, and out of service' \
  'check the system that runs its work. If that does not resume it: scontrol update NodeName=NAME State=RESUME'
must scontrol update NodeName=k1 State=RESUME
await_cure
