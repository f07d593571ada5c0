#!/bin/bash
# A job starts as all controllers fail, and its node reports 17 seconds after their return. All its time counts.
# docs/reference/guarantees.md: P5
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site policy
node=$(cat "$DIR/run/n2.pid") began=$SECONDS

# The order is in the node's socket. Nothing else there is as large as its environment.
has_order() { ss -Htnp | awk -v own="pid=$node," 'index($0, own) && $2 > 4000 { found = 1 } END { exit !found }'; }

# expect_between FIRST LAST GOT WHAT: cluster time and the times of files can be in the second before or after.
expect_between() { (($1 - 1 <= $3 && $3 <= $2 + 1)) || fail "$1 to $2" "$3" "$4"; }

kill -STOP "$node"
submitted_s=$EPOCHSECONDS
PADDING=$(printf %4000s x) submit bob -w n2 --wrap "echo \$\$ >$WORK/began; sleep 6; touch $WORK/ended"
eventually 20 has_order || fail "an order for n2"
# If its connection broke now, the node might not read the order.
for name in "${CONTROLLERS[@]}"; do kill -STOP "$(cat "$DIR/run/$name.pid")"; done
kill -CONT "$node"
eventually 30 test -e began || fail "the start of the job"
kill_daemons "${CONTROLLERS[@]}"
eventually 30 test -e ended || fail "the end of the job"
eventually 30 test ! -e "/proc/$(<began)" || fail "the end of the script"
reaped_s=$EPOCHSECONDS
# PriorityCalcPeriod passes, so that the next leader wants to charge at once.
while ((SECONDS <= began + 61)); do sleep 1; done
kill -STOP "$node"
start_again "${CONTROLLERS[@]}"
until_true 60 "a leader" find_leader || exit 1
# This is longer than a new leader waits for reports before it enforces time limits.
sleep 17
kill -CONT "$node"
await_end "$JOB"
IFS='|' read -r start_s end_s elapsed_s < <(SLURM_TIME_FORMAT=%s sacct -nPX -j "$JOB" -o start,end,elapsedraw)
expect_between "$submitted_s" "$(stat -c %Y began)" "$start_s" "the start"
expect_between "$(stat -c %Y ended)" "$reaped_s" "$end_s" "the end"
expect $((end_s - start_s)) "$elapsed_s" "the run time"
