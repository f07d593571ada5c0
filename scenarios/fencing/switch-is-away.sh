#!/bin/bash
# The switch of five nodes is away for a minute. No node is switched off, and no job or step ends.
# docs/operating/automation.md
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
SLURMD_TIMEOUT=300
MACHINES_CONF=SlurmctldParameters=enable_expedited_requeue
start_machines 7 "$RETRY" "NodeName=n[1-7] $IPMI Timeout=15" || exit 1
submit root -D "$WORK" -N6 --auto-resume -o out --wrap 'srun sh -c "echo up; until [ -e enough ]; do sleep 1; done; echo down"'
await 30 6 grep -c up out

# srun runs on n1, so the task on n6 loses it too.
for name in n{1..5}; do
  cut_network "$name"
  sleep 0.8
done
await 30 '*was not set DOWN early (silent for * s), because [45] nodes are silent. With more than 3, a shared fault is likely.*' muster status
# The doctor waits for the ports of these nodes, which must not make the outage longer.
sleep 45 &
outage=$!
advised 'warning automation .*a shared fault is likely' 'look for a shared cause, such as a switch or a file server'
expect_part "rule=early-loss decision=many-alike" "$(muster audit)"
wait $outage
for name in n{1..5}; do mend_network "$name"; done
touch enough
await_state "$JOB" COMPLETED 60
expect "0 6" "$(shown job "$JOB" Restarts) $(grep -c down out)" "restarts, tasks that have completed"
expect "1 1 1 1 1" "$(cat "$DIR"/machines/n[1-5]/power | xargs)" "the power of the nodes"
