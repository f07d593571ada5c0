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
for path in "job/$JOB/why" "job/$RUNS/usage"{,?live}; do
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

# The nodes measure a running step, with the result of sstat. An operator may ask too.
add_user carol physics adminlevel=operator
submit alice -t10 -w n1,n2 -o "$WORK/busy" --wrap 'srun sh -c "seq 30000000 >/dev/null; echo busy; exec sleep 600"'
await 60 2 grep -sc busy "$WORK/busy"
live() { api "$1" GET "job/$JOB/usage?live=true" && got "$2"; }
STEP='.steps[1] | [.used_cpu_ms > 0, .used_mem_bytes > 0, .unmeasured_nodes] | join(",")'
for number in 1 2 3; do URL=http://127.0.0.$number:6830 await 20 true,true, live "$ALICE" "$STEP"; done
expect_part "mem=$(live "$ROOT" '.steps[1].used_mem_bytes')," "$(sstat -nP --noconvert -j "$JOB.0" -o tresusageintot)"
must_api carol GET "job/$JOB/usage"
expect 'false,false,n[1-2]' "$(got "$STEP")"
await 20 true,true, live carol "$STEP"
kill -9 "$(<"$DIR/run/n1.pid")"
await 20 true,true,n1 live "$ALICE" "$STEP"
expect '[null,"n1"]' "$(live "$ALICE" '.steps[0] | [.used_cpu_ms, .unmeasured_nodes]')"
