#!/bin/bash
# An operator drains a rack, releases the jobs of a lost node, and reads the findings of the doctor in the page.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site SlurmdTimeout=10
printf 'SwitchName=%s\n' 'left Nodes=n[1-3]' 'right Nodes=n4' 'top Switches=left,right' >"$DIR/etc/topology.conf"
echo TopologyPlugin=topology/tree >>"$SLURM_CONF"
must muster config apply
manage modify user bob set adminlevel=admin
browse racks
