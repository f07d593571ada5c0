#!/bin/bash
# deploy/demo --fence: a broken link harms no job. A node that is cut off, frozen or crashed is switched off through IPMI before its job
# runs again, and returns with a new boot id.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"

mkdir "$DIR/log/demo"
MUSTER_BIN_DIR=$BIN MUSTER_DEMO_DIR=$DIR/log/demo "$SCENARIOS/../deploy/demo" --fence >"$DIR/log/demo.out" 2>&1
expect 0 $? "$(tail -n 1 "$DIR/log/demo.out")"
expect 1 "$(grep -c "a follower relays" "$DIR/log/demo.out")"
expect 3 "$(grep -c 'Its BMC says: power is off' "$DIR/log/demo.out")"
# A node that is back early can get the job again, and is then switched off twice.
fenced=$(awk '/^Muster has switched/ { print $4 }' "$DIR/log/demo.out" | sort -u)
expect "$fenced" "$(awk '/is back with a new boot id/ { print $1 }' "$DIR/log/demo.out")" "the nodes that are back"
cd "$DIR/log/demo/fence" || exit 1
expect "1 2 3 4" "$(cut -d' ' -f1 work/attempts | uniq | paste -sd' ')" "the order of attempts"
