#!/bin/bash
# The examples of the guides on nodes and on the site's programs print what the guides show.
# docs/operating/: site-programs.md, nodes.md, gpus.md, dynamic-nodes.md, failed-nodes.md, confinement.md, power-saving.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/guides.sh"
start_site plain SuspendTimeout=1 ReturnToService=1
read_guides operating root
mount -t tmpfs srv /srv
mount -t tmpfs log /var/log
mkdir /srv/{scratch,data} /var/log/muster
mount -t tmpfs scratch /srv/scratch

# Prologs, mail and triggers.
for name in prolog epilog mail node-down; do install_script site-programs $name; done
add_settings site-programs Prolog=
transcript site-programs 'Prolog and epilog'
mount -o remount,ro /srv/scratch
transcript site-programs 'When a prolog fails'
mount -o remount,rw /srv/scratch
cancel_all
must scontrol update NodeName=n1 State=RESUME
add_settings site-programs MailProg
transcript site-programs Mail
transcript site-programs Triggers

# One node has a job, and one is drained.
submit alice -w n1 -t 2:00:00
must scontrol update NodeName=n4 State=DRAIN Reason='bad memory'
transcript nodes 'See the state of the nodes'
transcript nodes 'Drain and resume'
cancel_all
transcript nodes 'Put nodes back into service'
transcript gpus 'GPUs and other devices'

# The helper keeps the mode of its node in a file.
install /dev/stdin "$DIR/etc/mig" <<'END'
#!/bin/sh
mode=/srv/mode.$SLURMD_NODENAME
if [ $# = 1 ]; then echo "$1" >"$mode"; else cat "$mode" || echo mig=off; fi
END
block nodes 'NodeName=.*Helper' >"$DIR/etc/helpers.conf"
add_settings nodes NodeFeaturesPlugins
transcript nodes 'Features that change'

block confinement BasePath >"$DIR/etc/job_container.conf"
add_settings confinement NamespaceType
transcript confinement 'Private /tmp'

cp "$DIR"/etc/programs/{suspend,resume,reboot} "$DIR/etc"
add_settings power-saving SuspendProgram
transcript power-saving 'Switch idle nodes off'

# All nodes are on this host, so each needs its own port.
add_settings nodes NodeName=n5
sed -i '/^NodeName=n5/s/$/ NodeAddr=127.0.0.1 Port=7005/' "$SLURM_CONF"
must scontrol reconfigure
start_node n5
transcript nodes 'Add nodes'
add_settings nodes RebootProgram
transcript nodes Reboots

add_settings dynamic-nodes MaxNodeCount
transcript dynamic-nodes 'Dynamic nodes'
start d1 bash -c "exec $(block dynamic-nodes 'muster-noded -Z' | sed 's/-Z/-D -Z -N d1/')"
transcript dynamic-nodes 'Start and delete a dynamic node'

# Nothing is mounted at /srv/data. A daemon runs the check when it starts.
install_script failed-nodes check-node
mount --rbind "$BIN" /usr/local/sbin
add_settings failed-nodes HealthCheckProgram
await 20 "*reconfigured; version $(muster config history --json | jq '.[-1].version') *" cat "$DIR/log/n3.out"
restart_node n3
transcript failed-nodes 'Your own health check'
