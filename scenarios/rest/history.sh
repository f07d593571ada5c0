#!/bin/bash
# Past jobs are selected as by sacct, and changed with the rights of sacctmgr.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStoreFlags=job_script,job_comment PrivateData=jobs

must_api alice POST job/submit "$(job 'exit 3' 'name: "a"')"
A=$(got .job_id)
must_api bob POST job/submit "$(job true 'name: "b"')"
B=$(got .job_id)
await 20 $'FAILED\nCOMPLETED' sacct -anXP -o state
API=/slurmdb/v0.0.45 ROOT_TOKEN=$(token root)

# finds IDS QUERY
finds() {
  must_api "$ROOT_TOKEN" GET "jobs?$2"
  expect "[$1]" "$(got '[.jobs[].job_id]')" "$2"
}
finds "$A,$B" 'users=alice,bob&qos=1&start_time=2020-01-01T00:00:00'
finds "$A" 'state=FAILED&start_time=now-1hour&end_time=now'
finds "$B" "groups=$(id -gn bob)&start_time=1&end_time=0"
finds '' 'start_time=1&end_time=2'
finds '' cluster=other
finds "$B" 'sort=-job_id&limit=1&fields=job_id'
must_api "$ROOT_TOKEN" GET jobs '{"users": ["bob"], "start_time": 1}'
expect "[$B]" "$(got '[.jobs[].job_id]')" "filters in the body"
api "$ROOT_TOKEN" GET jobs?qos=1 '{"users": ["bob"]}'
expect 400 "$STATUS" "filters in the query and in the body"
must_api alice GET "jobs?step=$A&skip_steps=true&show_batch_script=true"
expect '[[],"#!/bin/sh\nexit 3"]' "$(got '.jobs[0] | [.steps, .script]')"
for query in start_time=99999999999999999999 state=NOSUCH users=nosuch step=x 'node=n[' job_altered=true; do
  api "$ROOT_TOKEN" GET "jobs?$query"
  expect '422 []' "$STATUS $(got .jobs)" "$query"
done
must_api bob GET "job/$A"
expect '[]' "$(got .jobs)" PrivateData

must_api alice POST "job/$A" '{"comment": {"job": "Bad input"}, "derived_exit_code": {"return_code": 2}}'
api alice POST "job/$A" '{"comment": {"job": "lost", "administrator": "c"}}'
expect_error 422 2002
api "$ROOT_TOKEN" POST jobs '{"job_id_list": [], "job_rec": {"comment": {"job": "lost"}}}'
expect_error 422 9000 "no ids"
must_api "$ROOT_TOKEN" POST jobs "{\"job_id_list\": [\"$A\", \"$B\"], \"job_rec\": {\"extra\": \"e\"}}"
expect $'Bad input|2:0|e\n|0:0|e' "$(sacct -nXP -j "$A,$B" -o comment,derivedexitcode,extra)"

submit alice
await_state "$JOB" RUNNING
finds "$JOB" 'filter=state.current=RUNNING&filter=time.end%3E0'
finds "$JOB" 'filter=time.end=0&disable_truncate_usage_time=true'
finds "$A" 'filter=steps.exit_code.return_code=3'
