#!/bin/bash
# In a new cluster, root of a node cannot change the cluster itself, unless muster_admin_hosts names the node.
# docs/operating/security.md: Admin hosts
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
# shellcheck source=../lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
# shellcheck disable=SC2119 # it needs no further lines
install_hosts
found_cluster
for name in n1 n2; do must on $name muster join "$FOR_NODES"; done

# edit HOST LINE
edit() { on "$1" env EDITOR="sed -i '\$a $2'" muster config edit; }

elsewhere="run this on the host of a controller"
refused "$elsewhere" edit n1 EpilogSlurmctld=/bin/true
refused "$elsewhere" on n1 muster snapshot save "$WORK/snapshot"
expect "$(grep '^muster: error' "$SCENARIOS/../docs/operating/security.md")" "$ERR" "the example of the guide"
refused "$elsewhere" on n1 muster replica remove c1
refused "$elsewhere" on n1 muster upgrade finish
must on n1 scontrol update NodeName=n2 State=drain Reason=test

must edit c1 SlurmctldParameters=muster_admin_hosts=n1
must edit n1 KillWait=7
must on n1 muster snapshot save "$WORK/snapshot"
refused "$elsewhere" edit n2 EpilogSlurmctld=/bin/true
expect "KillWait=7" "$(muster config show | grep -E '^(EpilogSlurmctld|KillWait=7)')"
