#!/bin/bash
# A part of the memory comes online after the daemon has started. The node returns to service without a restart.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() {
  sed -i /config_overrides/d "$SLURM_CONF"
  sed -i 's/Sockets=.*RealMemory=[0-9]*/CPUs=1 RealMemory=500/' "$DIR/etc/plain.conf"
}
start_site plain

sed 's/^MemTotal:.*/MemTotal: 400000 kB/' /proc/meminfo >meminfo
mount --bind meminfo /proc/meminfo
restart_node n1
await 30 'Low RealMemory*' sinfo -hn n1 -o %E
umount --lazy /proc/meminfo
await 90 idle sinfo -hn n1 -o %T
