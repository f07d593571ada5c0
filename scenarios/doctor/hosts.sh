#!/bin/bash
# The advice for a host that has not joined, is silent, or has lost its spool ends the finding.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/hosts.sh"
unset SCENARIO_KILL_LEADER
# A node without its spool is refused for four heartbeats, and tries again up to 15 s later. It must not be lost meanwhile.
install_hosts ReturnToService=1 SlurmdTimeout=90
found_cluster

advised 'FAILED nodes n\[1-4\]: has never registered' \
  'start muster-noded there, or run "muster join" if the host is new; see its log'
must on n1 muster join "$FOR_NODES"
await_service n1

# This host has only a copy of the configuration.
make_host login
cp "$DIR"/etc/{slurm,plain}.conf "$DIR/hosts/login/slurm"
DOCTOR="on login $DOCTOR" advised 'FAILED certificates c1' 'run "muster join" on this host'
must on login muster join "$FOR_NODES"
DOCTOR="on login $DOCTOR" await_cure

must on n1 systemctl stop muster-noded.service
advised 'FAILED nodes n1: does not answer' 'start muster-noded there; see its log'
must on n1 systemctl start muster-noded.service
await_service n1

submit alice -w n1 --no-requeue --wrap "touch $WORK/began; sleep 1000"
await 20 began ls began
power_off n1
rm -r "$DIR/hosts/n1/spool/n1"
must on n1 systemctl start muster-noded.service
advised 'FAILED disks n1: Spool lost' \
  'reboot it. If it then stays out of service: scontrol update NodeName=NAME State=RESUME'
power_off n1
cat /proc/sys/kernel/random/uuid >"$DIR/hosts/n1/boot_id"
must on n1 systemctl start muster-noded.service
await 30 'down Node unexpectedly rebooted' sinfo -hn n1 -o '%T %E'
must scontrol update NodeName=n1 State=RESUME
await_service n1
