#!/bin/bash
# The lowered memory of a running job goes to another job, and the kernel enforces the new limit.
# scontrol(1) update MinMemoryNode.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined PrologFlags=Contain
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes

# dd keeps its memory, because the pipe is full.
submit alice --mem=900 --wrap "dd if=/dev/zero bs=80M count=1 | { head -c1; echo yes >$WORK/full; sleep 600; } & wait"
first=$JOB
await 20 yes cat "$WORK/full"
submit alice --mem=500
await_reason "$JOB" Resources
must as alice scontrol update jobid="$first" minmemorynode=300
await_state "$JOB" RUNNING
expect "RUNNING 300M" "$(queued "$first" '%T %m')" "a job within its new limit"

must as alice scontrol update jobid="$first" minmemorynode=40
await 20 0 pgrep -cx dd
expect RUNNING "$(queued "$JOB" %T)" "the other job"
