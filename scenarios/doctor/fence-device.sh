#!/bin/bash
# A wrong password of a BMC is found before a node fails, and the advice ends the finding. An election asks no device.
# docs/operating/failed-nodes.md: Probes of fence devices
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
cat >"$DIR/etc/agent" <<EOF
#!/bin/sh
node=\$(sed -n 's/^nodename=//p')
echo "\$node" >>$RECORDS/asked
[ "\$node" != n2 ] || [ -e $RECORDS/mended ] || { echo 'wrong password' >&2 && exit 1; }
EOF
chmod 755 "$DIR/etc/agent"
echo "NodeName=n[1-4] Agent=$DIR/etc/agent" >"$DIR/etc/fence.conf"
make_leader c1
await 30 '*3 of 3 voters answer*' muster status
must scontrol reconfigure
asked() { sort "$RECORDS/asked" | paste -sd' '; }

advised 'warning fencing .*A fence device of n2 fails' \
  'read its error in "muster fence list", correct the device or fence.conf, and run "muster fence NAME --dry-run"'
expect_match '.*The device of n2 at level 1 fails: .*wrong password.*' "$(muster fence list | paste -sd' ')"
await 20 'n1 n2 n2 n3 n4' asked
make_leader c2
make_leader c3
sleep 5
expect 'n1 n2 n2 n3 n4' "$(asked)" "the calls after two elections"
expect_part 'after=handover' "$(muster audit --kind controllers --limit 1)"

touch "$RECORDS/mended"
must muster fence n2 --dry-run
await_cure
