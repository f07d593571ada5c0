#!/bin/bash
# GraceTime: the steps get SIGTERM at once, the batch script only at the end. EndTime is PreemptTime plus the grace time.
# An earlier job does not get the freed cores.
# sacctmgr(1): GraceTime
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos ql preemptmode=cancel gracetime=30
add_qos qh preempt=ql priority=10
add_account pa
add_user alice pa qos=ql defaultqos=ql
add_user bob pa qos=qh defaultqos=qh
cat >work <<'SCRIPT'
trap 'echo "$1" >>signals' TERM
if [ "$1" = script ]; then srun -n1 bash work step & else echo ready >ready; fi
while true; do sleep 0.2; done
SCRIPT
seconds() { date -d "$(shown job "$1" "$2")" +%s; }

submit alice -w n1 -n8 -D "$PWD" --wrap 'exec bash work script'
VICTIM=$JOB
await 15 ready cat ready
submit root -w n1 -n8 --nice=-1000000
EARLIER=$JOB
submit bob -w n1 -n8
await 10 step cat signals
expect RUNNING "$(queued $VICTIM)"
await_reason $JOB Resources
END=$(seconds $VICTIM EndTime)
expect 30 $((END - $(seconds $VICTIM PreemptTime)))
await_state $JOB RUNNING 45
[ "$(seconds $JOB StartTime)" -ge "$END" ] || fail "a start after the grace time" "$(shown job $JOB StartTime)"
expect "PREEMPTED PENDING" "$(queued $VICTIM) $(queued $EARLIER)"
expect_part script "$(cat signals)"
