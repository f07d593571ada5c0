#!/bin/bash
# The default of a site without fence agents: an outage of all controllers ends no job, however long it is. A node
# that is cut off freezes its own work, and its job runs again without an operator.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
LEASE=20
confine_machines
start_machines 6 LeaseSec=$LEASE || exit 1
await_witnesses
run_writer
expect witness "$(conf ProofOfDeath)"

for name in c1 c2 c3; do kill -9 "$(cat "$DIR/run/$name.pid")"; done
machine n2 off
sleep $((LEASE + 5))
expect_first_attempt_alone "without controllers, and with one witness less"
for name in c1 c2 c3; do start_controller $name; done
await 30 'down*' sinfo -h -n n2 -o %T
expect "RUNNING n1" "$(queued "$JOB" '%T %N')"

must cut_network n1
await_second_attempt $((LEASE + 20))
expect "1 0" "$(machine n1 power) $(interleaved_lines)" "power, interleaved lines"
mend_network n1
await 30 idle sinfo -h -n n1 -o %T
