#!/bin/bash
# The advice for a node that lacks devices, memory or its features puts it back into service.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
start_site plain

mv "$DIR/dev/gpu1" "$DIR/dev/away"
must scontrol update NodeName=n2 State=DRAIN Reason=fan
restart_node n1
restart_node n2
await 30 '*n2: gres/gpu*' findings
advised 'FAILED devices n1: gres/gpu' \
  'load the driver, or correct gres.conf and run "scontrol reconfigure". If it stays drained, restart muster-noded'
mv "$DIR/dev/away" "$DIR/dev/gpu1"
restart_node n1
await_service n1

# The same cause does not end a drain that has the reason of an operator.
advised 'FAILED devices n2: gres/gpu.*; also out of service: fan' \
  "remove the cause, which the node's log may name. Then: scontrol update NodeName=NAME State=RESUME"
restart_node n2
must scontrol update NodeName=n2 State=RESUME
await_service n2

put_program "$BIN/helper" 'exit 1'
echo NodeFeaturesPlugins=node_features/helpers >>"$SLURM_CONF"
write_for_node helpers.conf "NodeName=n3 Feature=a,b Helper=$BIN/helper"
advised 'FAILED nodes n3: Failed to get node features' \
  'repair the program of helpers.conf there, and restart muster-noded'
put_program "$BIN/helper" 'echo a'
restart_node n3
await_service n3

sed -i /config_overrides/d "$SLURM_CONF"
sed -i 's/RealMemory=8000/RealMemory=900000000/' "$DIR/etc/plain.conf"
must scontrol reconfigure
restart_node n4
advised 'FAILED devices n[^:]*4]?: Low ' \
  'make its NodeName line agree with "muster-noded -C", run "scontrol reconfigure", and restart muster-noded'
must muster-noded -C
sed -i "s/Sockets=.*RealMemory=[0-9]*/$(grep -o 'CPUs=.*RealMemory=[0-9]*' <<<"$OUT")/" "$DIR/etc/plain.conf"
must scontrol reconfigure
restart_node n4
await_service n4
