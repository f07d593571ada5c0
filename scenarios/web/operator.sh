#!/bin/bash
# What operators and administrators see and do in the page.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site RebootProgram=/bin/true

# The fence device is broken until the file `power` exists.
install /dev/stdin "$DIR/etc/agent" <<AGENT
#!/bin/sh
[ -e $RECORDS/power ] || exit 1
action=\$(sed -n 's/^action=//p')
if [ "\$action" = status ]; then grep -qx on $RECORDS/power || exit 2; else echo "\$action" >$RECORDS/power; fi
AGENT
printf '%s\n' FenceAuto=no "NodeName=n4 Level=1 Timeout=10 Agent=$DIR/etc/agent" >"$DIR/etc/fence.conf"
printf 'SwitchName=%s\n' 'left Nodes=n[1-2]' 'right Nodes=n[3-4]' 'top Switches=left,right' >"$DIR/etc/topology.conf"
echo TopologyPlugin=topology/tree >>"$SLURM_CONF"
must muster config apply
browse operator
