#!/bin/bash
# scontrol shutdown stops all controllers. A job goes on, and the audit says who did it. --uid acts as another user.
# scontrol(1) shutdown, getaddrs, --uid
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
start_site plain

submit alice
await_state "$JOB" RUNNING
expect_match 'n1: 127\.0\.0\.[0-9]+:[0-9]+' "$(scontrol getaddrs n1,none)"
run scontrol --uid=bob update job="$JOB" comment=x
expect 1 "$RC" "as bob"
must scontrol --uid=alice update job="$JOB" comment=x
run as alice scontrol shutdown
expect "1 slurm_shutdown error:Invalid user id" "$RC $ERR"

must scontrol shutdown
for name in "${CONTROLLERS[@]}"; do eventually 60 is_gone "$name" || wrong "$name still runs"; done
for name in "${CONTROLLERS[@]}"; do start_controller "$name"; done
await 30 RUNNING queued "$JOB"
expect_part shutdown "$(muster audit | grep root | tail -3)"
