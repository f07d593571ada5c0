#!/bin/bash
# A node's disk is full, so neither a script nor a step of a running job can begin. The daemon restarts. The node stays
# drained, the script's job is requeued, and the step runs once when there is room.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
write_site_files() { mount --mkdir -t tmpfs -o size=100m,mode=755 disk "$DIR/spool/n1"; }
start_site plain
submit alice -w n1 --mem=10 -D "$WORK" --wrap 'touch runs; until [ -e go ]; do sleep 0.2; done; srun sh -c "echo once >>step"'
with_step=$JOB
until_true 30 "the job" test -e runs || exit 1
submit alice -w n1 --mem=10 --requeue -H --wrap true

cat /dev/zero >"$DIR/spool/n1/other-data" 2>/dev/null
must scontrol release "$JOB"
touch go
await 30 2 grep -c 'No space left.*retrying' "$DIR/log/n1.out"
await 30 '*MiB are free*' sinfo -hn n1 -o %E
restart_node n1
await 30 'PENDING' job_state "$JOB"
expect_part 'MiB are free' "$(sinfo -hn n1 -o %E)" "the reason after the restart"

rm "$DIR/spool/n1/other-data"
await_state "$with_step" COMPLETED 60
expect once "$(cat step)"
