#!/bin/bash
# A reverted follower repairs itself. The second damage of the week waits for a person, who follows the advice.
# docs/operating/controllers.md: A controller repairs itself
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
make_leader c1
timeline() { muster audit --kind controllers | awk '$4 ~ /repair|sick/ { print $4, $7 }' | paste -sd,; }

# Each controller has a snapshot without a setting.
await 20 '*c1.snapshots/*c2.snapshots/*c3.snapshots/*' muster snapshot list

store=$DIR/state/plain/c3
kill_daemons c3
cp -a "$store" image
start_again c3
for _ in $(seq 10); do submit alice -H; done
await 30 0 sh -c "muster status | awk '\$1 == \"c3\" { print \$4 }'"
kill_daemons c3
rm -r "$store" && mv image "$store"
start_again c3
submit alice -H
await 60 '*repair-replica name=c3,repaired-replica name=c3' timeline
run muster doctor --no-jobs --report report.txt
expect_part 'repair-replica name=c3 damage=lost-entries' "$(<report.txt)"
eventually 20 test ! -e "$store/set-aside" || fail "no old store" "$(ls "$store")"

kill "$(<"$DIR/run/c2.pid")"
until_true 60 "the end of c2" is_gone c2 || exit 1
for file in "$DIR"/state/plain/c2/rows-*/MANIFEST-*; do printf DAMAGED! | dd of="$file" bs=1 seek=10 conv=notrunc status=none; done
start_again c2
advised 'FAILED controllers c2: .*at most a minority of the voters' 'see docs/operating/controllers.md, When a repair does not happen'
expect_in_manual controllers 'When a repair does not happen' 'at most a minority of the voters'
expect '' "$(findings | grep -E 'routes and firewalls|muster_replica_port')" "advice about the network"
await 20 '*sick-replica name=c2' timeline
kill_daemons c2
mv "$DIR/state/plain/c2" c2.damaged
start_again c2
await_cure
await 60 '*3 of 3 voters answer*' muster status
kill_daemons c1
expect 11 "$(squeue -h | wc -l)" "the jobs on the two new stores"
