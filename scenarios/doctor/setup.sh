#!/bin/bash
# The advice about the setup of a small cluster ends each warning.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain

advised 'warning fencing cluster: jobs of a dead node wait' \
  'name fence agents in fence.conf, or choose a ProofOfDeath: docs/operating/failed-nodes.md'
expect_in_manual failed-nodes 'Kinds of proof' ProofOfDeath=timeout
write_for_node fence.conf ProofOfDeath=timeout
await_cure
advised 'warning fencing cluster: a job runs twice' 'choose another ProofOfDeath: docs/operating/failed-nodes.md'
write_for_node fence.conf ProofOfDeath=lease LeaseSec=300
await_cure
advised 'warning fencing cluster: a job can run twice' \
  'set WatchdogDevice, or use fence agents with ProofOfDeath=certain: docs/operating/failed-nodes.md'
write_for_node fence.conf ProofOfDeath=certain 'NodeName=n[1-4] Agent=/bin/true'
FINDING='warning fencing' await_cure

# The second controller is started before the cluster knows its line.
sed -i '1a SlurmctldHost=c2(127.0.0.2)\nSlurmctldHost=c3(127.0.0.3)' "$SLURM_CONF"
start_controller c2
advised 'FAILED controllers c2: runs, but is not admitted' 'see its log'
await 20 '*not admitted*SlurmctldHost*' cat "$DIR/log/c2.out"
must scontrol reconfigure
await_cure
advised 'warning controllers c.: with fewer than three' 'add controllers: docs/operating/controllers.md'
expect_in_manual controllers 'Add a controller' 'muster replica add'
start_controller c3
must muster replica add c3
await_cure

advised 'warning certificates .*no TLS' 'see docs/operating/security.md, Set up TLS with files'
expect_in_manual security 'Set up TLS with files' 'muster pki issue all'
must muster pki init --dir "$DIR/pki"
sed -n 's/^muster: *TLS/TLS/p' <<<"$ERR" >tls-lines
must muster pki issue all --dir "$DIR/pki"
sed -i /^TLSType=/d "$SLURM_CONF"
cat tls-lines >>"$SLURM_CONF"
kill_daemons c1 c2 c3
start_again c1 c2 c3
for name in n1 n2 n3 n4; do restart_node $name; done
await_service n1
