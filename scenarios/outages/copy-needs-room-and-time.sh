#!/bin/bash
# After a restore, a second controller needs a copy of the state. It refuses the copy while its disk is too small, and says why.
# With enough room the copy passes a slow link, and `muster status` shows its progress.
# docs/operating/controllers.md: Copies of the state
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need tc
start_site plain SlurmctldParameters=muster_election_ms=3000

# The state has 20 MB that cannot be compressed much.
for _ in $(seq 10); do
  { echo '#!/bin/sh' && head -c 1500000 /dev/urandom | base64 | sed 's/^/#/'; } >large.sh
  must sbatch --hold large.sh
done
must muster snapshot save snapshot
store=$(dirname "$DIR"/state/*/c1)
kill_daemons "${CONTROLLERS[@]}"
rm -r "${store:?}"/c?
must muster snapshot restore snapshot --name c1
start_again c1
await 60 '*All nodes have reported*' muster snapshot adopted

mkdir "$store/c2"
mount -t tmpfs -o size=22m,mode=700 small "$store/c2"
start_again c2
await 60 "*c2 needs a copy of the state, and the last try has failed: the receiver's disk has no room*" muster status
expect rows-1 "$(cd "$store/c2" && echo rows-*)" "the rows of c2"
expect 1 "$(grep -c 'has no room for the state' "$DIR/log/c1.out")" "lines in the leader's log"

ip link set lo mtu 1500
tc qdisc add dev lo root handle 1: htb 2>/dev/null || need "the queueing discipline htb"
must tc class add dev lo parent 1: classid 1:2 htb rate 1mbit
must tc qdisc add dev lo parent 1:2 pfifo limit 20
must tc filter add dev lo parent 1: protocol ip u32 match ip dst 127.0.0.2 match ip dport 6820 0xffff flowid 1:2
mount -o remount,size=400m "$store/c2"
await 60 '*c2 receives a copy of the state: * MiB are sent, about * %.*' muster status
tc qdisc del dev lo root
must timeout 120 muster replica add c2
