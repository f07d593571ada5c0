#!/bin/bash
# l3cache_as_socket and numa_node_as_socket change what a node counts as a socket. hwloc makes up the processors.
# slurm.conf(5): SlurmdParameters; slurmd(8): -C, --parameters. Slurm 26.05 prints the same counts.
. "$(dirname "$0")/../lib/scenario.sh"
# A dynamic node has no certificate.
export SCENARIO_TLS=no
[[ $(/sbin/ldconfig -p) == *libhwloc.so.15* ]] || { echo "it needs libhwloc" && exit 77; }
export HWLOC_SYNTHETIC="package:2 numa:2 l3:2 core:2 pu:1"
start_site plain MaxNodeCount=8 "NodeName=n5 NodeAddr=127.0.0.1 Port=7005 Parameters=l3cache_as_socket" "PartitionName=own Nodes=n5"
line() { muster-noded -C "$@" | sed -n 's/.*Boards=1 \(.*\) ThreadsPerCore=1 RealMemory=[0-9]*/\1/p'; }
sockets() { SLURMD_NODENAME=$1 scontrol show slurmd | sed -n 's/^Actual sockets *= //p'; }

expect "SocketsPerBoard=2 CoresPerSocket=8" "$(line)"
expect "SocketsPerBoard=2 CoresPerSocket=8 Parameters=allow_ecores" "$(line --parameters=allow_ecores)"
expect "SocketsPerBoard=4 CoresPerSocket=4 Parameters=numa_node_as_socket" "$(line --parameters=numa_node_as_socket)"
both=numa_node_as_socket,l3cache_as_socket
expect "SocketsPerBoard=8 CoresPerSocket=2 Parameters=$both" "$(line --parameters=$both)"
expect "SocketsPerBoard=1 CoresPerSocket=4 Parameters=l3cache_as_socket" \
  "$(HWLOC_SYNTHETIC="package:2 core:2 pu:1" line --parameters=l3cache_as_socket)" "a host without such a cache"
expect 8 "$(sockets n5)" "the sockets of a node with Parameters"

# A daemon keeps its sockets until it restarts, because its jobs are bound by them.
sed -i 's/^SlurmdParameters=.*/&,numa_node_as_socket/' "$SLURM_CONF"
must scontrol reconfigure
await 20 "*need a restart*numa_node_as_socket*" cat "$DIR/log/n1.out"
expect 2 "$(sockets n1)" "the sockets before the restart"
restart_node n1
await 20 4 sockets n1

start d1 muster-noded -D -Z -N d1 --conf Port=7010 --parameters l3cache_as_socket
await 20 8 shown node d1 Sockets
