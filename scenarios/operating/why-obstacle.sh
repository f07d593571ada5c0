#!/bin/bash
# `muster why` names a drained node, a license, a dependency and a hold that a job waits for, and who has cancelled a job.
# docs/using/waiting.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain Licenses=matlab:1

must scontrol update nodename=n2 state=drain reason=fan
submit alice -w n2
await 15 '*It needs nodes that are out of service: n2.*' as alice muster why "$JOB"
must as alice scancel "$JOB"
expect_part "It was cancelled by alice." "$(as alice muster why "$JOB")"

submit alice --hold
held=$JOB
expect_part "It is held, because it was submitted with --hold. alice can let it start with \"scontrol release $held\"." "$(as alice muster why "$held")"
submit alice -d "afterok:$held"
expect_part "It waits for other jobs: afterok:$held(unfulfilled)." "$(as alice muster why "$JOB")"

submit bob -L matlab
await_state "$JOB" RUNNING
submit alice -L matlab
await 15 '*The licenses that it needs are in use: matlab.*' as alice muster why "$JOB"
