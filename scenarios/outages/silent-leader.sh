#!/bin/bash
# The leader's host falls silent. The new leader calls the nodes, whose old sessions are still open, and a job starts.
# docs/reference/guarantees.md: P9
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SlurmdTimeout=300
make_leader c1
must srun -N4 true

silence c1
submit alice -N4 --wrap "srun touch $WORK/ran"
await 30 "$WORK/ran" find "$WORK" -name ran
expect_part "a new leader has called" "$(cat "$DIR"/log/n?.out)"
