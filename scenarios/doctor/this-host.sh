#!/bin/bash
# The advice about the host and the user of the command, and about test jobs, ends the finding.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
. "$(dirname "$0")/../lib/name-servers.sh"
write_site_files() {
  start_name_servers
  mount_share
  put_program "$SHARE_SERVER/prolog"
}
start_site plain "TaskProlog=$SHARE/prolog" PrivateData=nodes

DOCTOR="as alice $DOCTOR" advised 'FAILED nodes this host' 'run this as root'
await_cure

echo nonsense >"$DIR/etc/clusters.conf"
advised 'warning clusters this host' 'run "muster cluster list"'
expect_part clusters.conf:1 "$(muster cluster list 2>&1)"
rm "$DIR/etc/clusters.conf"
await_cure

put_program "$SHARE_SERVER/prolog" 'sleep 2'
DOCTOR='muster doctor --wait 1' advised 'warning jobs .*not tried in time' 'give more time with --wait'
DOCTOR='muster doctor --wait 100' await_cure

put_program "$SHARE_SERVER/prolog" 'exit 1'
DOCTOR='muster doctor' advised 'FAILED jobs' "try \"srun -v -w NAME true\", and see the node's log"
expect_part TaskProlog "$(srun -v -w n1 true 2>&1)"
put_program "$SHARE_SERVER/prolog"
DOCTOR='muster doctor' await_cure

hang_share
advised 'FAILED nodes .*TaskProlog.*does not answer' 'check the server of that path, or change the setting'
wake_share
await_cure

spoil_name_servers missing
must scontrol update NodeName=n1 NodeAddr=a1
advised 'FAILED names n1: the address does not resolve' \
  'add it to DNS or /etc/hosts, or give its address in slurm.conf'
wake_name_servers
await_cure
silence_first_name_server
advised 'warning names n1: the look-up of its address is slow' 'check DNS and /etc/hosts on this host'
wake_name_servers
await_cure

kill_daemons munged
advised 'FAILED munge this host' 'start munged here (sackd with auth/slurm)'
start_munged || exit 1
await_cure
