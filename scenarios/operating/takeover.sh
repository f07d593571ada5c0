#!/bin/bash
# scontrol takeover moves the leader, and scontrol completing lists the jobs that nodes have not released.
# scontrol(1) takeover, completing.
. "$(dirname "$0")/../lib/scenario.sh"
need jq
unset SCENARIO_KILL_LEADER
start_site plain KillWait=600

leads() { muster status --json | jq -r '.replicas[] | select(.role == "leader") | .name'; }

must scontrol takeover 2
await 10 c3 leads
must scontrol takeover
await 10 c2 leads
must scontrol takeover
run scontrol takeover 3
expect "1 takeover: invalid backup controller index (3)" "$RC $ERR"
run scontrol takeover 0
expect "1 takeover: invalid backup controller index (0)" "$RC $ERR"
run as alice scontrol takeover 2
expect "1 c2" "$RC $(leads)" "a user"
expect_part "slurm_takeover error: " "$ERR"

expect "" "$(scontrol completing)"
JOB=$(new_job alice -w n2 --wrap 'trap "" TERM; touch ready; until [ -e over ]; do sleep 0.1; done')
await 20 ready ls ready
must scancel "$JOB"
await 10 "JobId=$JOB EndTime=????-??-??T??:??:?? CompletingTime=00:0?:?? Nodes(COMPLETING)=n2 " scontrol completing
touch over
await 20 "" scontrol comp
