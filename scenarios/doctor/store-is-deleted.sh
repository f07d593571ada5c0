#!/bin/bash
# A leader whose store is deleted while it runs hands over, still gives a snapshot, and the advice brings it back.
# docs/operating/controllers.md: When a repair does not happen
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
make_leader c1
submit alice -H
leader() { muster status | awk '$2 == "leader" { print $1 }'; }

rm -r "${DIR:?}"/state/plain/c1/*
advised 'FAILED controllers c1: .*was deleted or unmounted' 'see docs/operating/controllers.md, When a repair does not happen'
expect_in_manual controllers 'When a repair does not happen' 'was deleted or unmounted'
await 60 'c[23]' leader
submit alice -H
must muster snapshot save last.snapshot
kill_daemons c1
mv "$DIR/state/plain/c1" c1.deleted
start_again c1
await_cure
await 60 '*3 of 3 voters answer*' muster status
kill_daemons c2
expect 2 "$(squeue -h | wc -l)" "the jobs on the new store"
