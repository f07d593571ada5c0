#!/bin/bash
# A cluster that is older than admin hosts gets a warning until it names them.
# docs/operating/security.md: Admin hosts
export SCENARIO_CONTROLLERS=c1
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/../formats/recorded.bash"
unpack 1
rm -r "$DIR"/state/*
export MUSTER_HOME=$DIR/home
must muster init --prepare --name c1
must migrate "$DIR/last.snapshot" snapshot
must muster snapshot restore snapshot --name c1
start_controller c1

advised 'warning controllers c1: root of any node can change the configuration' \
  'add muster_admin_hosts to the line of SlurmctldParameters: docs/operating/security.md'
expect_in_manual security 'Admin hosts' 'scontrol reconfigure'
echo SlurmctldParameters=muster_admin_hosts=none >>"$SLURM_CONF"
must scontrol reconfigure
await_cure
