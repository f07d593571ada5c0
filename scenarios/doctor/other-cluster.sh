#!/bin/bash
# The advice about another cluster of the site ends the finding.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/clusters.sh"
start_clusters

must beta muster cluster remove pol
must beta sacctmgr -i modify qos normal set priority=6
advised 'warning clusters beta: it does not list pol' 'run "muster cluster add" there'
must beta muster cluster add pol 127.0.0.1
await_cure

advised 'warning clusters beta: it has other settings for the QOS normal' \
  'run "muster cluster sync OTHER --overwrite" in the cluster that has the right definitions. It deletes nothing'
must muster cluster sync beta --overwrite
await_cure

kill_daemons d1
MUSTER_CLUSTER_TIMEOUT=2 advised 'warning clusters beta' 'run "muster doctor" there'
expect_part 'd1: no answer at' "$(beta findings)"
start_beta_controller d1
await_cure
