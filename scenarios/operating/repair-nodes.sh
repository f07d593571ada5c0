#!/bin/bash
# The example repair-nodes reboots a sick node once it is empty, tests it out of service, and resumes it. It never undoes a
# person's drain, stops after two repairs in seven days, and only reports if many nodes are out.
# docs/operating/nodes.md: Repair nodes automatically
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/guides.sh"
need python3 ps pgrep
read_guides operating root
start_site plain RebootProgram=/run/scenario/etc/programs/reboot ResumeTimeout=600
cp "$SCENARIOS/../deploy/package/examples/repair-nodes" "$DIR/etc"

# The site's test records the node's state, waits while the file hold.NODE exists, and fails if bad.NODE does.
# With kill.NODE it kills the script, which is the parent of its timeout(1).
install /dev/stdin "$DIR/etc/test-node" <<TEST
#!/bin/sh
[ ! -e "$WORK/kill.\$1" ] || kill -9 \$(ps -o ppid= \$PPID)
sinfo -h -n "\$1" -o %T >>"$WORK/tests.\$1"
while [ -e "$WORK/hold.\$1" ]; do sleep 0.1; done
[ ! -e "$WORK/bad.\$1" ]
TEST
touch tests.n{1,2,3,4}

REPAIR=("$DIR/etc/repair-nodes" --reason 'Xid .*' --test "$DIR/etc/test-node" --max-out 4)
# repair [OPTION]...: one run. Its lines are in OUT, sorted by node.
repair() {
  must "${REPAIR[@]}" "$@"
  OUT=$(sort -s -k1,1 <<<"$OUT")
}
status() { sinfo -h -n "$1" -o '%T %E'; }
comment() { scontrol show node "$1" | sed -n 's/^ *Comment=//p'; }
take_out() { must scontrol update NodeName="$1" State="$2" Reason="$3"; }
reboots() { find "$RECORDS" -name 'reboot.*' | wc -l; }
# boot NODE...: each returns from the reboot that it was told to do.
boot() {
  local node id
  for node; do
    await 20 '*REBOOT_ISSUED*' shown node "$node" State
    id=$(mktemp)
    cat /proc/sys/kernel/random/uuid >"$id"
    mount --bind "$id" /proc/sys/kernel/random/boot_id
    restart_node "$node"
    await 20 'IDLE+@(DRAIN|FAIL)' shown node "$node" State
  done
}

# The guide's example is the first repair of n1.
take_out n1 FAIL 'Xid 79 on GPU /dev/nvidia0'
boot n1 &
booting=$!
transcript nodes 'Repair nodes automatically'
wait $booting || exit 1
expect "fail, idle none" "$(<tests.n1), $(status n1)" "the state during the test and after it"

# It holds still: for a person's reason, for a node with a job, and if many nodes are out.
submit alice -w n2
await_state "$JOB" RUNNING
# shellcheck disable=SC2016 # nothing may expand it
TEXT='Xid 48 $(touch expanded) `touch expanded`; "a" State=RESUME'
take_out n2 DRAIN "$TEXT"
take_out n3 DRAIN 'keep for the vendor: Xid 79'
repair
expect "n2 waits: it has jobs" "$OUT" "a busy node and a person's drain"
take_out n4 FAIL 'Xid 79 : Not responding'
must "${REPAIR[@]:0:5}"
expect "3 of 4 nodes are out of service, and the limit is 2: nothing is repaired" "$OUT" "the default limit"
expect "1 " "$(reboots) $(comment n2)$(comment n3)$(comment n4)" "reboots and records while it holds still"

# A command that hangs ends the run.
mkdir hanging
printf '#!/bin/sh\nexec sleep 600\n' | install /dev/stdin hanging/scontrol
PATH=$WORK/hanging:$PATH run "${REPAIR[@]}" --command-timeout 1
expect "1 scontrol has not answered in 1 s" "$RC $OUT" "a scontrol that hangs"

# A run is killed after it has counted a repair, and before the reboot.
mkdir killing
# shellcheck disable=SC2016 # the stand-in expands them
printf '#!/bin/sh\nif [ "$1" = reboot ]; then kill -9 $PPID; else exec %s "$@"; fi\n' "$BIN/scontrol" |
  install /dev/stdin killing/scontrol
PATH=$WORK/killing:$PATH run "${REPAIR[@]}" 2>/dev/null
expect_match '137 \[repair-nodes starts=[0-9]+ phase=counted .*' "$RC $(comment n4)" "the killed run"

# Two runs at once continue that repair, and begin the others. Each node reboots once, and each repair counts once.
cancel "$JOB"
await 20 'drained *' status n2
must scontrol update NodeName=n2 Comment='rack 7'
take_out n1 FAIL 'Xid 79 on GPU 1'
take_out n3 DRAIN 'Xid 63'
"${REPAIR[@]}" >other.out &
other=$!
repair
wait $other || wrong "the other run has failed: $(<other.out)"
await 20 5 reboots
expect_match '\[repair-nodes starts=[0-9]+,[0-9]+ .*' "$(comment n1)" "a successful repair counts"
expect_match 'rack 7 \[repair-nodes starts=[0-9]+ .*' "$(comment n2)" "the record follows a person's comment"
expect_match '\[repair-nodes starts=[0-9]+ .*' "$(comment n4)" "a continued repair counts once"
repair
expect_match "[^ ]+ repair-nodes: Xid 63.*" "$(status n3)" "a reason that no health check takes for its own"
expect "$(printf 'n%s waits: it is rebooting\n' 1 2 3 4)" "$OUT" "no test before the boot"

# A person drains n3 during its reboot, and n4 during its test. Of two runs, only one tests a node.
take_out n3 DRAIN 'new cables'
boot n1 n2 n3 n4
touch hold.n4 bad.n2
"${REPAIR[@]}" >first.out &
first=$!
"${REPAIR[@]}" >second.out &
second=$!
await 20 fail cat tests.n4
scontrol update NodeName=n4 State=DRAIN Reason='new fans' || wrong "n4 was not drained"
wait $first || wrong "the first run has failed: $(<first.out)"
wait $second || wrong "the second run has failed: $(<second.out)"
OUT=$(cat first.out second.out)
expect_part "n4 is left as it is: it was taken out again, with the reason 'new fans'" "$OUT" "a drain ends the test"
expect "drained new cables, drained new fans" "$(status n3), $(status n4)" "the drains of a person"
expect "fail fail drained fail" "$(words cat tests.n{1,2,3,4})" "the tests: two of n1, one each of n2 and n4"
expect_part "n2 has failed its test with exit code 1" "$OUT" "a failed test"
expect_match '.*n2 reboots for .* \(repair 2 of 2\).*' "$OUT" "a failed test leads to the second repair"
expect "idle none" "$(status n1)" "n1 after its second repair"

# A run is killed during a test that hangs. The test still ends, and no run tests the node before the claim has expired.
boot n2
rm bad.n2
touch hold.n2 kill.n2
run "${REPAIR[@]}" --test-timeout 2 2>/dev/null
expect 137 "$RC" "the run that its test kills"
rm kill.n2
await 10 0 pgrep -cf "test-node n2"
repair
expect "n2 waits: another run has begun its test" "$OUT" "the claim of a killed run"
must scontrol update NodeName=n2 Comment="$(comment n2 | sed 's/until=[0-9]*/until=1/')"

# The counts survive a failover. After two repairs a node stays out with its reason, whether they succeeded or not.
kill_leader
take_out n1 FAIL 'Xid 79 on GPU 2'
repair --test-timeout 1
expect "n1 stays out after 2 repairs in 7 days: 'Xid 79 on GPU 2'
n2 has not finished its test in 1 s
n2 stays out after 2 repairs in 7 days: '$TEXT'" "$OUT" "the limit"
expect "fail Xid 79 on GPU 2, drained repair-nodes: $TEXT, 6" "$(status n1), $(status n2), $(reboots)" "nodes that are given up"
[ ! -e expanded ] || wrong "a shell has expanded a reason"

# Eight days later n1 still waits for a person. n2 was resumed, and its record is removed. n3 gets a first repair again.
old=$((EPOCHSECONDS - 8 * 86400))
for node in n1 n2 n3; do
  scontrol update NodeName=$node Comment="$(comment $node | sed "s/starts=[0-9,]*/starts=$old,$old/")"
done
must scontrol update NodeName=n2 State=RESUME
take_out n3 DRAIN 'Xid 64'
repair
expect "n1 stays out until a person resumes it: 'Xid 79 on GPU 2'
n3 reboots for 'Xid 64' (repair 1 of 2)" "$OUT" "old repairs"
expect "rack 7" "$(comment n2)" "the comment without the record"
