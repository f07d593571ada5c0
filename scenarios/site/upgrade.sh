#!/bin/bash
# A cluster of the last release is upgraded as docs/operating/upgrade.md says, under a job on both nodes.
. "$(dirname "$0")/lib/test.sh"

remove_cluster() {
  each "$CONTROLLERS" must_on 'systemctl stop muster-controller'
  each "$GUESTS" must_on 'systemctl stop muster-noded'
  each "$ALL" must_on 'rm -rf /var/lib/muster/* /var/spool/muster/*'
  rm -f "$HOSTS"/home/alice/{ticks,slurm,state}-*
}

# Only the three programs are old. The other files of the packages are those of this checkout.
make_old_packages() {
  mkdir -p "$HOSTS/old"
  ln -sf "$MUSTER_BIN_DIR"/* "$HOSTS/old"
  ln -sfr "$MUSTER_OLD_BIN_DIR"/muster{,-controller,-noded} "$HOSTS/old"
  MUSTER_BIN_DIR=$HOSTS/old make_packages 0
}

expect_new_job() { expect 'n1 n2' "$(as bob srun -Q -N2 hostname | sort | xargs)" "a job $1"; }

configure
level=$(admin muster upgrade status | head -n 1)
make_old_packages
remove_cluster
create_cluster 0
start_ticker n2 -N2

each "$CONTROLLERS" install_packages 1
await_controllers
last=$(leader)
for name in ${CONTROLLERS/$last/} $last; do
  must_on "$name" 'systemctl restart muster-controller'
  await_controllers
  expect_new_job "after the upgrade of $name"
done

each "$GUESTS" install_packages 1
for name in $GUESTS; do
  must_on mgmt1 "muster upgrade nodes $name --timeout 300"
  for scope in slurmstepd "muster-$name"; do
    expect_part remote-fs.target "$(guest "$name" systemctl show -P After "$scope.scope")" "the order of the old scope $scope"
  done
  must_on "$name" "test /proc/\$(systemctl show -P MainPID muster-noded)/exe -ef /usr/sbin/muster-noded; sync"
  expect_new_job "after the upgrade of $name"
done

install_packages login1 1
must_on mgmt1 'muster upgrade finish; scontrol reconfigure'
expect "$level" "$(admin muster upgrade status | head -n 1)" "the feature level"
expect_new_job "after the upgrade"
finish_ticker 1 n1
