#!/bin/bash
# A controller, a node and sackd that have run with TLS do not start without their certificates. TLSType=tls/none turns
# TLS off.
# docs/operating/install.md
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
# The first steps come before the cluster, so there is no leader to kill.
unset SCENARIO_KILL_LEADER
. "$(dirname "$0")/../lib/hosts.sh"
install_hosts SlurmctldParameters=enable_configless
found_cluster
must on n1 muster join "$FOR_NODES"
must on login muster join "$FOR_NODES"
SACKD=(muster-noded sackd -D --conf-server 127.0.0.1)
on login "${SACKD[@]}" >sackd.out 2>&1 &
await 15 '*serving*' cat sackd.out

# stays_off HOST COMMAND...: the daemon does not start, whichever of the files is missing.
stays_off() {
  local file
  for file in "$DIR/hosts/$1"/home/{cluster.name,pki}; do
    mv "$file" "$file.away"
    refused "this daemon has run with TLS" on "$1" timeout 30 "${@:2}"
    mv "$file.away" "$file"
  done
}
restart_daemons() {
  must on c1 systemctl restart muster-controller.service
  must on n1 systemctl restart muster-noded.service
  must srun -w n1 true
}

must on c1 muster snapshot save "$DIR/snapshot"
stays_off login "${SACKD[@]}"
on n1 systemctl stop muster-noded.service
stays_off n1 muster-noded -D
on c1 systemctl stop muster-controller.service
stays_off c1 muster-controller -D

# A restore into an empty directory has no marker, and knows of TLS from the snapshot.
mv "$DIR/hosts/c1/home/pki" pki.away
refused "the cluster has used TLS" on c1 muster snapshot restore "$DIR/snapshot" --state-dir "$DIR/restored"
mv pki.away "$DIR/hosts/c1/home/pki"

# The controller starts with its files, and a node that has lost them joins again.
must start_controller c1
rm -r "$DIR"/hosts/n1/home/{cluster.name,pki}
must on n1 muster join "$FOR_NODES"
must srun -w n1 true

# The command still needs TLS to deliver the line that turns it off.
cp -r "${SLURM_CONF%/*}" new
echo TLSType=tls/none >>new/slurm.conf
must muster config apply new/slurm.conf
await 15 '*tls/none*' cat "$DIR/hosts/n1/home/conf/slurm.conf"
eventually 15 grep -rq --include=config tls/none "$DIR/state" || wrong "c1 has not stored the version"
rm -r "$DIR"/hosts/{c1,n1}/home/pki
restart_daemons
expect '' "$(find "$DIR/state" "$DIR/hosts/n1" -name had_tls)" "markers without TLS"
