#!/bin/bash
# A snapshot is restored on a newly installed c2, with a copy of the `pki` of c1. Nodes and controllers accept it.
# docs/operating/backup.md
export SCENARIO_CONTROLLERS="c1 c2"
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
# shellcheck source=../lib/hosts.sh
. "$SCENARIOS/lib/hosts.sh"
# shellcheck disable=SC2119 # it needs no further lines
install_hosts
found_cluster
must on n1 muster join "$FOR_NODES"
must on c1 muster snapshot save "$DIR/snapshot"

for name in c2 c1; do on $name systemctl stop muster-controller.service; done
rm -rf "${DIR:?}"/state/*
make_host c2
mkdir "$DIR/hosts/c2/home"
cp -a "$DIR/hosts/c1/home/pki" "$DIR"/hosts/n1/home/{conf,cluster.name} "$DIR/hosts/c2/home"
must on c2 muster snapshot restore "$DIR/snapshot"
must start_controller c2
await 15 '*c2*leader*' on c2 muster status
submit alice -w n1 --wrap true
await_state "$JOB" COMPLETED
must on c2 muster token create controller
must on c2 muster renew

# With TLS too, a controller is found under another spelling of its address.
sed -i 's/c2(127.0.0.2)/c2(::ffff:127.0.0.2)/' "$SLURM_CONF"
must muster config apply
