#!/bin/bash
# A user reads why a job waits, what it uses, the limits and the audit. PrivateData hides them from others.
# docs/reference/rest.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStorageEnforce=limits PrivateData=jobs,usage
API=/muster/v1 ROOT=$(token root) ALICE=$(token alice) BOB=$(token bob)
add_account physics grptres=cpu=8 maxjobs=1
add_user alice physics maxwall=60
manage modify qos normal set maxtrespu=cpu=6

submit alice -c2 -t10 --gres=gpu:2 --wrap 'srun sh -c "exit 3"; sleep 600'
RUNS=$JOB
await 20 3:0 sacct -nP -j "$RUNS.0" -o exitcode
submit alice -t10
await_reason "$JOB" AssocMaxJobsLimit
must_api "$ALICE" GET "job/$JOB/why"
expect "$(muster why --json "$JOB" | jq -c '[.state, .causes]')" "$(got '[.state, .causes]')"
must_api "$ALICE" GET "job/$RUNS/usage"
expect '[2,200,600,false,["batch",null,"null"],["0","3:0","number"]]' \
  "$(got '[.cpus, .mem_mib, .time_limit_s, .is_complete, (.steps[] | [.id, .exit_code, (.used_cpu_ms | type)])]')"
for path in "job/$JOB/why" "job/$RUNS/usage"; do
  api "$BOB" GET "$path"
  expect_error 404 2017
done
API=/slurm/v0.0.45 must_api "$ALICE" GET "resources/$RUNS"
expect '["0x3",200,"0-1"]' "$(got '.nodes[] | [.core_bitmap, .mem_alloc, .gres[].index]')"
API=/slurm/v0.0.45 api "$ALICE" GET "resources/$JOB"
expect_error 422 2085

LIMITS='[.limits[] | "\(.name) \(.used)/\(.limit)"] | join(", ")'
must_api "$ROOT" GET 'limits?user=alice'
expect 'MaxWall null/60, MaxJobs 1/1, GrpTRES 2/8, MaxTRESPerUser 2/6' "$(got "$LIMITS")"
must_api "$ALICE" GET limits
expect 'MaxWall null/60, MaxJobs 1/1, GrpTRES null/8, MaxTRESPerUser 2/6' "$(got "$LIMITS")"

must as alice scancel "$JOB"
must as alice scancel "$RUNS"
must_api "$ROOT" GET 'audit?users=alice&max_entries=1'
expect "$(muster audit --json --user alice --limit 1 2>/dev/null)" "$(got '.entries[]')"
must_api "$ROOT" GET "audit?users=alice&max_entries=1&before=$(got .continue_before)"
expect "[$JOB]" "$(got '.entries[].jobs')"
must_api "$BOB" GET audit
expect '[]' "$(got .entries)"
