#!/bin/bash
# A large script passes a slow link, although the probes of its route wait behind it. If large packets are lost to several controllers,
# a command still finds the one that it reaches.
# docs/internals/clients.md#relays
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need tc nft
start_site plain SlurmctldParameters=muster_election_ms=3000
make_leader c1

# Each controller gets 1 Mbit/s at SlurmctldPort, without losses. So the script takes two seconds on each route.
ip link set lo mtu 1500
tc qdisc add dev lo root handle 1: htb 2>/dev/null || need "the queueing discipline htb"
for number in 1 2 3; do
  must tc class add dev lo parent 1: classid 1:$number htb rate 1mbit
  must tc qdisc add dev lo parent 1:$number pfifo limit 1000
  must tc filter add dev lo parent 1: protocol ip u32 match ip dst 127.0.0.$number match ip dport 6817 0xffff flowid 1:$number
done
{ echo '#!/bin/sh' && head -c 200000 /dev/urandom | base64 | sed 's/^/#/'; } >large.sh
must timeout 60 sbatch --hold --job-name=large large.sh
tc qdisc del dev lo root
expect 1 "$(squeue -h -n large | wc -l)" "jobs of the large script"

nft -f - <<RULES
table ip cut {
  chain input {
    type filter hook input priority 0
    ip daddr { 127.0.0.1, 127.0.0.2 } tcp dport 6817 meta length > 1200 drop
  }
}
RULES
PADDING=$(printf %5000s '') expect_accepted "while large packets reach only c3"
