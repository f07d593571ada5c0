# Starts the site: three controllers, two guests as nodes, and login1, which also serves LDAP and NFS.
# shellcheck shell=bash source-path=SCRIPTDIR/../../..

ROOT=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
. "$ROOT/deploy/lib/hosts.sh"
. "$ROOT/deploy/lib/guide.sh"
. "$ROOT/scenarios/lib/expect.sh"
. "$ROOT/scenarios/site/lib/guests.sh"
CONTROLLERS="mgmt1 mgmt2 mgmt3"
GUESTS="n1 n2"
ALL="$CONTROLLERS $GUESTS login1"
# These hosts are off, except in a test that needs four nodes.
SPARES="spare1 spare2"

start_site() {
  local name
  for name in $CONTROLLERS login1 $SPARES; do add_host "$name"; done
  for name in $GUESTS; do add_guest "$name"; done
  add_name bmc-n1
  make_homes || wrong "the homes cannot be mounted"
  power_on login1 || wrong "login1 does not boot"
  must_on login1 '/home/site/start-servers; /home/site/prepare-host; systemctl start munge sssd'
  each "$GUESTS" make_disk
  each "$GUESTS" switch_on
  make_packages 1
  each "$CONTROLLERS" start_host
  each "$GUESTS" await_boot
  create_cluster 1
}

# The NFS server cannot export a tmpfs.
make_homes() {
  mke2fs -q -t ext4 "$HOSTS/homes" 4G || return
  mount -o loop "$HOSTS/homes" "$HOSTS/home" || return
  cp -r "$ROOT/scenarios/site/lib/files" "$HOSTS/home/site"
}

start_host() {
  power_on "$1" || wrong "$1 does not boot"
  must_on "$1" '/home/site/prepare-host; systemctl start munge sssd'
}

# shell_on NAME LINE: as root on a host or a guest.
shell_on() {
  if [[ " $GUESTS " == *" $1 "* ]]; then guest "$1" "$2"; else on "$1" bash -c "$2" </dev/null; fi
}

# must_on NAME LINE: each command of the line has to succeed.
must_on() {
  local output
  output=$(shell_on "$1" "set -e; $2" 2>&1) || wrong "$1: $2: $output"
}

admin() { on mgmt1 "$@"; }

# create_cluster REVISION: from these packages of make_packages.
create_cluster() {
  each "$ALL" install_packages "$1"
  write_example
  must_on mgmt1 'muster init'
  each "mgmt2 mgmt3" join_as controller
  each "$GUESTS login1" join_as node
  each "$GUESTS" await_node idle
  each "$GUESTS" must_on sync
}

# install_packages NAME REVISION
install_packages() {
  local files='muster_*.deb muster-client_*.deb'
  case $1 in
    mgmt?) files+=' muster-controller_*.deb' ;;
    n? | spare?) files+=' muster-node_*.deb' ;;
  esac
  must_on "$1" "cd /home/dist$2; dpkg -i $files"
}

# Only the nodes differ from the example, and DefMemPerCPU, which has to fit them. The files of an earlier test are
# emptied, because the cluster would keep one that is removed.
write_example() {
  must_on mgmt1 'mkdir -p /etc/slurm; cd /etc/slurm; truncate -c -s 0 ./*.conf; cp /usr/share/muster/examples/{slurm,cgroup}.conf .'
  admin sed -i /etc/slurm/slurm.conf -e 's/^DefMemPerCPU=.*/DefMemPerCPU=50/' \
    -e 's/^NodeName=.*/NodeName=n[1-2] Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=900/'
}

# join_as NAME ROLE
join_as() { must_on "$1" "$(admin muster token create "$2" 2>&1 | grep -o 'muster join .*')"; }

node_state() { on login1 sinfo -h -n "$1" -o %T; }

# await_node NAME STATE
await_node() { await 100 "$2" node_state "$1"; }

# save_logs FOLDER
save_logs() {
  local name
  for name in $ALL; do
    cp "$HOSTS/$name/console" "$1/$name.console"
    shell_on "$name" 'tail -n 1000 /var/log/muster/*.log; journalctl -n 300' &>"$1/$name.log"
  done
}
