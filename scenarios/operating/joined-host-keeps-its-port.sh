#!/bin/bash
# A host that has joined has no files of its own. If it cannot listen on a stored port, it uses that of its last start.
# docs/operating/configure.md
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
need python3
# shellcheck source=../lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
# shellcheck disable=SC2119 # it needs no further lines
install_hosts
found_cluster
must on n4 muster join "$FOR_NODES"
await 30 idle on n4 sinfo -hn n4 -o %T

start squatter python3 -c 'import signal, socket; held = [socket.create_server(("", port)) for port in (7100, 7101)]; open("held", "w"); signal.pause()'
eventually 20 test -e held || fail "a port in use" "none"
sed -i 's/7001-7004/7001,7002,7003,7101/' "$DIR/hosts/c1/slurm/plain.conf"
echo SlurmctldParameters=muster_replica_port=7100 >>"$DIR/hosts/c1/slurm/slurm.conf"
must on c1 scontrol reconfigure
for folder in state/plain/c2 hosts/n4/spool; do
  eventually 20 grep -rqs port=7100 "$DIR/$folder" || fail "the new version in $folder" "an older one"
done

must on c2 systemctl restart muster-controller.service
must on n4 systemctl restart muster-noded.service
await 20 '*cannot listen on *:7100*at its last start*' cat "$DIR/log/c2.out"
await 20 '*cannot listen on *:7101*Its last start used*' cat "$DIR/log/n4.out"
must on n4 srun -w n4 true
