#!/bin/bash
# `muster why` names a drained node and a license that a job waits for.
# docs/using/waiting.md
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain Licenses=matlab:1

must scontrol update nodename=n2 state=drain reason=fan
submit alice -w n2
await 15 '*It needs nodes that are out of service: n2.*' as alice muster why "$JOB"
cancel "$JOB"

submit bob -L matlab
await_state "$JOB" RUNNING
submit alice -L matlab
await 15 '*The licenses that it needs are in use: matlab.*' as alice muster why "$JOB"
