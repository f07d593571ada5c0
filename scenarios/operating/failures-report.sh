#!/bin/bash
# `muster waste --failures` agrees with a ledger of injected faults, and with the metric. It obeys PrivateData.
# docs/operating/gpus.md: What failures cost
. "$(dirname "$0")/../lib/scenario.sh"
need jq curl
start_site qos ReturnToService=1 SlurmctldParameters=enable_expedited_requeue SchedulerParameters=requeue_delay=0
add_account lab
add_user alice,bob lab

report() { as "${2:-root}" muster waste --failures --json | jq -r "$1" | one_line; }
now() { echo "${EPOCHREALTIME/./}"; }
state_and_restarts() { echo "$(job_state "$training") $(shown job "$training" Restarts)"; }
await_run() { await 40 "RUNNING $1" state_and_restarts; }
# expect_between LEAST MOST HOURS WHAT: the bounds are microseconds, and the clocks may differ by a tenth of a second.
expect_between() {
  local us
  us=$(jq -n "$3 * 3600e6 | round")
  ((us >= $1 - 100000 && us <= $2 + 100000)) || fail "$1 to $2 microseconds" "$us" "$4"
}

# The job has four GPUs on two nodes. First it loses a node while no other is free, and waits for at least three seconds.
submit alice -N2 --gpus-per-node=2 --auto-resume -D "$WORK" --wrap 'until rm fail 2>/dev/null; do sleep 0.1; done; exit 1' && training=$JOB
await_run 0
submit bob -N2 --gpus-per-node=2 --no-requeue && other=$JOB
await_state "$other" RUNNING
before_fault=$(now)
must scontrol update NodeName=n2 State=DOWN Reason=fan
after_fault=$(now)
await_state "$training" EXPEDITING
sleep 3
before_repair=$(now)
must scontrol update NodeName=n2 State=RESUME
after_repair=$(now)
await_run 1
after_restart=$(now)

# Then its script fails, and it leaves a failing node. That node's first job is not restarted.
as alice touch fail
await_run 2
must scontrol update NodeName=n4 State=DOWN Reason=cable
await_state "$other" NODE_FAIL
must scontrol update NodeName=n1 State=FAIL Reason='Xid 79'
await_run 3
cancel "$training"

expect "down 2 1 / exit 1 1 / failing 1 1" "$(report '.causes | sort_by(.cause)[] | "\(.cause) \(.runs) \(.restarted_runs)"')" "by cause"
expect "n1 1 Xid 79 / n2 1 fan / n4 1 cable" "$(report '.nodes | sort_by(.name)[] | "\(.name) \(.runs) \(.last_reason)"')" "by node"
expect true "$(report '[.causes, .nodes | map(.gpu_hours.total) | . == (sort | reverse)] | all')" "the worst row is first"
n2='.nodes[] | select(.name == "n2")'
expect_between $((before_repair - after_fault)) $((after_restart - before_fault)) "$(report "$n2 | .gpu_hours.total / 4")" "the standstill"
expect_between $((before_repair - after_fault)) $((after_repair - before_fault)) "$(report "$n2 | .out_of_service_hours")" "n2 was out"

# Each job has two GPUs on each node.
for cause in down exit failing; do
  lost_s=$(curl -s http://127.0.0.{1,2,3}:6817/metrics | sed -n "s/^muster_lost_node_seconds_total{.*\"$cause\".*} //p" | sort -g | tail -1)
  expect true "$(report ".causes[] | select(.cause == \"$cause\") | .gpu_hours.total * 3600 / 2 - $lost_s | fabs < 1")" "the metric of $cause"
done
expect_match 'Runs that were interrupted .*CAUSE +RUNS +RESTARTED +GPU HOURS .*NODE .*HOURS OUT +LAST REASON.*checkpoint is not included.*' \
  "$(muster waste --failures)"

echo PrivateData=jobs,events >>"$SLURM_CONF"
must scontrol reconfigure
await 15 'down 1 / n4 null null' report '(.causes[] | "\(.cause) \(.runs)"), (.nodes[] | "\(.name) \(.out_of_service_hours) \(.last_reason)")' bob
expect "false true" "$(report .covers_all_users bob) $(report .covers_all_users)" "whether the report is whole"
