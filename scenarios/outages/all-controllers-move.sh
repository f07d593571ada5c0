#!/bin/bash
# All controllers get other addresses and ports at once. They elect a leader, and nodes and waiting commands find it without its call.
# docs/operating/controllers.md: Change an address
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need nft
start_site plain
kill_daemons n2
waits="until [ -e $DIR/moved ]; do sleep 1; done"
(salloc -Q -w n1 --mem=10 sh -c "$waits" && touch salloc.ended) &
(sbatch -Q -W -w n1 --mem=10 -o /dev/null --wrap "$waits" && touch sbatch.ended) &
await 20 'R R' words squeue -h -o %t

sed -E 's/\(127\.0\.0\.([1-3])\)/(127.0.1.1\1)/; $a SlurmctldPort=7817' "$SLURM_CONF" >"$DIR/etc/moved.conf"
must muster config apply --force "$DIR/etc/moved.conf"
await 20 '*reconfigured; version 2*' cat "$DIR/log/n1.out"
nft -f - <<RULES
table ip calls {
  chain input {
    type filter hook input priority 0
    tcp dport $(shown node n1 Port) reject with tcp reset
  }
}
RULES
expect 0 $? "the rule that keeps the leader from calling n1"
kill_daemons "${CONTROLLERS[@]}"
mv "$DIR/etc/moved.conf" "$SLURM_CONF"
start_again "${CONTROLLERS[@]}"
expect_accepted "at the new addresses"
until_true 60 "the controllers" do_all_vote || exit 1
touch "$DIR/moved"
await 50 'salloc.ended sbatch.ended' words ls salloc.ended sbatch.ended
# n1 has found the controllers by itself. With the rule, it would be drained for its closed port.
nft delete table ip calls
await 20 '' squeue -h -t R
# This node was off, and has the old addresses in its spool.
start_node n2
submit alice -N2 -w n1,n2 --wrap true
await_state "$JOB" COMPLETED 30
