#!/bin/bash
# Without fence agents, the job of a lost node waits for a proof. The commands say so, and an operator can give it.
# docs/operating/troubleshoot.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmdTimeout=10

submit alice -w n1 --no-requeue
await_state "$JOB" RUNNING
kill -STOP "$(cat "$DIR/run/n1.pid")"
await 30 '*COMPLETING.*It may still run on n1, which is lost*' muster why "$JOB"
expect_part 'a proof that they have ended on n1.' "$(muster fence list)"
must muster node confirm-dead n1 --why "the plug is pulled"
await_state "$JOB" NODE_FAIL
