#!/bin/bash
# SlurmctldHost and NodeAddr may be IPv6 addresses.
# slurm.conf(5) SlurmctldHost, NodeAddr
. "$(dirname "$0")/../lib/scenario.sh"
[ -e /proc/net/if_inet6 ] || { echo "it needs IPv6" && exit 77; }
make_directory
add_users
write_site plain TLSType=tls/none
sed -i 's/(127.0.0.\([0-9]\))/(fd00::\1)/; s/NodeAddr=127.0.0.1/NodeAddr=fd00::11/' "$SLURM_CONF" "$DIR/etc/plain.conf"
ip link set lo up
for i in 1 2 3 11; do ip address add "fd00::$i/128" dev lo nodad; done
start_munged || exit 1
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
must muster init
start_node n1
await 10 idle sinfo -hn n1 -o %T

must as alice timeout 60 srun -w n1 printenv SLURMD_NODENAME
expect n1 "$OUT"
must env SLURMD_NODENAME=n1 scontrol show slurmd
