#!/bin/bash
# `muster doctor --deep` finds a node that another one cannot reach, and one without PMI.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/deep.sh"
start_site plain "$PLANTING" SlurmctldParameters=muster_suspect_nodes \
  'NodeName=n5 NodeAddr=127.0.0.1 Port=7005 RealMemory=500' 'PartitionName=all Nodes=n[1-5]'

deep 0
found 'ok steps n[1-5]: a step from there runs on other nodes'
found 'skipped memory n[1-5]: not tried: neither'

# The nodes share one network here, so the firewall knows the tasks of n1 by their group.
plant n1 <<<"exec setpriv --regid carol --clear-groups $BIN/muster \"\$@\""
refuse_connections 'meta skgid 1003 tcp dport 7002'
deep 1 'n[1-2]' --wait 20
found 'FAILED steps n1: a step from there fails on n2: its task does not start'
found 'ok steps n2:'
allow_connections

plant n3 <<<'unset PMI_FD'
deep 1 'n[3-4]' --wait 20
found 'FAILED steps n[3-4]: a step from there fails on n3: its task cannot use PMI'

# A test job that is cancelled is no fault of its node, and an interrupt leaves no job.
plant n4 <<<"scancel \$SLURM_JOB_ID; sleep 100"
deep 0 n4
found 'skipped jobs n4: not tried: the test job is CANCELLED'
plant n4 <<<"kill \$(cat $WORK/pid); sleep 100"
run sh -c 'echo $$ >pid; exec muster doctor --deep n4'
expect_part 'the command was interrupted' "$OUT"
await 20 '' test_jobs

deep 1 n9
found 'no node with a daemon is named n9'
run as alice muster doctor --deep
expect_part '--deep is for root and SlurmUser' "$OUT"
