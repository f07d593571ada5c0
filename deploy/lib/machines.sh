# A cluster whose nodes are machines of their own (deploy/lib/machine), each behind a BMC that speaks IPMI. Sourced
# after cluster.sh by `deploy/demo --fence` and by scenarios/fencing. It needs private mount, network and process
# namespaces, with a private /run/netns.
#
#   c1, c2, c3 (10.77.0.1 to .3) ── bridge ── n1 (10.77.0.11), n2, …
#        └── fence_ipmilan ──► ipmi_sim "bmc-n1" (127.0.1.1) ──► the power of n1
# shellcheck shell=bash

MACHINE=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/machine
SLURMD_TIMEOUT=10
PROCTRACK=proctrack/linuxproc
# More lines of slurm.conf, which stand before those of the nodes.
MACHINES_CONF=''
# A line of fence.conf. On a busy host an agent may not finish in time.
RETRY='FenceRetry=2 FenceRetryMax=2'
# The keys of a line of fence.conf for the BMCs. Without power_wait=0 the agent sleeps for two seconds after each order.
IPMI='Agent=fence_ipmilan Parameters="ip=bmc-%n username=admin lanplus=1 cipher=3 power_wait=0"'
IPMI+=" PasswordFile=$DIR/etc/bmc.key"

machine() { "$MACHINE" "$DIR/machines/$1" "${@:2}"; }
boot_id() { cat "$DIR/machines/$1/boot_id"; }

# Faults of a machine. Its power stays on.
cut_network() { ip link set "to-$1" nomaster; }
mend_network() { ip link set "to-$1" master bridge0; }
freeze() { machine "$1" signal STOP; }
crash() { cut_network "$1" && machine "$1" signal KILL; }

# cut_link NODE CONTROLLER: the node's packets to this controller go to a hardware address that no host has.
cut_link() { ip -n "$1" neighbour replace "10.77.0.${2#c}" lladdr 02:00:00:00:00:ff dev eth0 nud permanent; }
mend_link() { ip -n "$1" neighbour delete "10.77.0.${2#c}" dev eth0; }

# set_bmc NODE honest|slow|deaf|liar
set_bmc() { echo "$2" >"$DIR/machines/$1/bmc"; }

# Asks the BMC, not the machine. Prints on or off.
bmc_power() {
  ipmitool -I lanplus -C 3 -H "bmc-$1" -U admin -f "$DIR/etc/bmc.key" chassis power status | awk '{ print $NF }'
}

# start_machines COUNT [LINE]...: three controllers and COUNT machines. The LINEs are fence.conf.
start_machines() {
  local count=$1 i
  make_network
  write_machines_conf "$count" >"$DIR/etc/slurm.conf"
  [ $# -eq 1 ] || printf '%s\n' "${@:2}" >"$DIR/etc/fence.conf"
  (umask 077 && echo secret >"$DIR/etc/bmc.key")
  make_certificates && start_munged || return 1
  for i in 1 2 3; do start_controller "c$i"; done
  init_cluster >"$DIR/log/init.out" 2>&1 || { cat "$DIR/log/init.out" >&2 && return 1; }
  for ((i = 1; i <= count; i++)); do
    make_machine "$i"
    [[ $* != *fence_ipmilan* ]] || start_bmc "$i"
    machine "n$i" on
  done
  until_true 90 "the machines" are_machines_ready "$count"
}

are_machines_ready() {
  sleep 0.5
  [ "$(sinfo -hN -o %T | grep -cx idle)" -eq "$1" ] && [ "$(muster status | grep -cE 'leader|follower')" -eq 3 ]
}

make_network() {
  local i
  ip link set lo up
  # A bridge without an address of its own takes that of a port, and changes it when the port is cut.
  ip link add bridge0 address 02:00:00:00:00:01 type bridge
  ip link set bridge0 up
  for i in 1 2 3; do ip address add "10.77.0.$i/24" dev bridge0; done
  echo "127.0.0.1 localhost $(hostname)" >"$DIR/etc/hosts"
  mount --bind "$DIR/etc/hosts" /etc/hosts
}

write_machines_conf() {
  local i
  for i in 1 2 3; do echo "SlurmctldHost=c$i(10.77.0.$i)"; done
  cat <<CONF
ClusterName=machines
SlurmUser=root
AuthInfo=socket=$DIR/run/munge.sock
StateSaveLocation=$DIR/state
SlurmdSpoolDir=$DIR/spool/%n
SlurmdPidFile=$DIR/machines/%n/noded.pid
SlurmdParameters=config_overrides
ProctrackType=$PROCTRACK
TaskPlugin=task/none
SlurmdTimeout=$SLURMD_TIMEOUT
ReturnToService=2
$(tls_lines)
$MACHINES_CONF
NodeName=n[1-$1] NodeAddr=10.77.0.[11-$((10 + $1))] CPUs=1
PartitionName=debug Nodes=n[1-$1] Default=YES
CONF
}

# add_gpus COUNT: before start_machines. Each machine gets a GPU, which is the file $DIR/dev/gpu-NODE.
add_gpus() {
  local i
  mkdir -p "$DIR/dev"
  MACHINES_CONF+=$'\nGresTypes=gpu\nNodeName=DEFAULT Gres=gpu:1'
  for ((i = 1; i <= $1; i++)); do
    ln -s /dev/full "$DIR/dev/gpu-n$i"
    echo "NodeName=n$i Name=gpu File=$DIR/dev/gpu-n$i"
  done >"$DIR/etc/gres.conf"
}

make_machine() {
  local name=n$1
  mkdir -p "$DIR/machines/$name"
  echo 0 >"$DIR/machines/$name/power"
  set_bmc "$name" honest
  ip netns add "$name"
  ip link add "to-$name" type veth peer name eth0 netns "$name"
  ip -n "$name" address add "10.77.0.$((10 + $1))/24" dev eth0
  ip -n "$name" link set eth0 up
  ip -n "$name" link set lo up
  mend_network "$name"
  echo "127.0.1.$1 bmc-$name" >>"$DIR/etc/hosts"
}

start_bmc() {
  local here=$DIR/machines/n$1
  cat >"$here/lan.conf" <<CONF
name "n$1"
set_working_mc 0x20
  startlan 1
    addr 127.0.1.$1 623
    priv_limit admin
    allowed_auths_admin md5
    guid a123456789abcdefa123456789abcdef
  endlan
  chassis_control "$MACHINE $here"
  user 2 true "admin" "secret" admin 60 md5
CONF
  printf '%s\n' 'mc_setbmc 0x20' 'mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02' 'mc_enable 0x20' >"$here/emu"
  start "bmc-n$1" ipmi_sim -n -c "$here/lan.conf" -f "$here/emu" -s "$here"
}

# Submits the job that shows whether two attempts run at once. Five times a second it appends "ATTEMPT NODE TIME" to a
# file that all machines share. Prints its id.
submit_writer() {
  : >"$DIR/work/attempts"
  # shellcheck disable=SC2016 # for the shell of the job
  printf '%s\n' '#!/bin/bash' \
    'while echo "$((SLURM_RESTART_COUNT + 1)) $SLURMD_NODENAME $EPOCHREALTIME" >>attempts; do sleep 0.2; done' |
    sbatch --parsable --requeue -J writer -o /dev/null -D "$DIR/work"
}

# attempt_node ATTEMPT: where it writes. Fails if it has not begun.
attempt_node() { awk -v attempt="$1" '$1 == attempt { print $2; exit }' "$DIR/work/attempts" | grep .; }

# seconds_to_attempt ATTEMPT TIME: from this time to its first line.
seconds_to_attempt() {
  awk -v attempt="$1" -v from="$2" '$1 == attempt { printf "%.1f\n", $3 - from; exit }' "$DIR/work/attempts"
}

# Prints how many lines an attempt wrote after a later one had begun.
interleaved_lines() { awk '$1 < newest { n++ } $1 > newest { newest = $1 } END { print n + 0 }' "$DIR/work/attempts"; }
