#!/bin/bash
# Through any controller, a user submits, lists, changes and cancels jobs with the rights of the commands.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site PrivateData=jobs

# shellcheck disable=SC2016 # the job expands them
for URL in http://127.0.0.{1,2,3}:6830; do
  must_api alice POST job/submit "$(job 'echo "$(id -un) $1 $A$SLURM_JWT"' 'argv: ["s", "x"], environment: ["A=b"], tres_per_node: "gres/gpu:1"')"
  await 20 "alice x b" cat "slurm-$(got .job_id).out"
done
expect 3 "$(sacct -anX | wc -l)" "jobs"

must_api alice POST job/submit "$(job 'sleep 600' 'hold: true, array: "1-20", time_limit: 20, nosuch: 1')"
JOB=$(got .job_id)
expect '["#/job/nosuch/"]' "$(got '[.warnings[].source]')"
must_api alice POST "job/$JOB" '{"name": "a \"b\" é", "time_limit": {"set": true, "number": 15}}'
must_api alice GET "job/$JOB"
expect '["a \"b\" é",15,true]' "$(got '.jobs[0] | [.name, .time_limit.number, .hold]')"
must_api alice GET "jobs/state?job_id=$JOB"
expect "20 ${JOB}_20" "$(got '"\(.jobs | length) \(.jobs[-1].job_id)"')"

must_api bob GET jobs
expect '[]' "$(got .jobs)" "PrivateData"
api bob POST "job/$JOB" '{"comment": "c"}'
expect_match '4.. .*' "$STATUS $BODY"
api alice POST "job/$JOB" '{"admin_comment": "c"}'
expect_error 422 2002
api alice DELETE "job/$JOB?signal=NOSUCH"
expect_error 422 9202
api alice DELETE jobs '{"job_nam": "other", "user_name": "alice"}'
expect_error 422 2173 "a misspelt filter"
api alice DELETE jobs '{"jobs": [], "user_name": "alice"}'
expect_error 422 2173 "an empty list"
api alice DELETE "job/$JOB?signal="
expect_error 422 9202
for members in 'tasks: "two"' 'flags: ["BOGUS"]' 'user_id: "root"' 'user_id: "bob"' 'admin_comment: "c"' 'environment: []'; do
  api alice POST job/submit "$(job true "$members")"
  expect "422 null" "$STATUS $(got .job_id)" "$members"
done
expect "${JOB}_[1-20]" "$(squeue -h -t PD -o %i)" "after the refusals"

must_api alice DELETE "job/$JOB"
must_api alice DELETE "job/$JOB"
expect 2021 "$(got '.status[0].error.code')"

job 'echo large' | jq -c '.job.script += "\n#" + "x" * 1500000' >large.json
must_api alice POST job/submit "$(<large.json)"
await 20 large cat "slurm-$(got .job_id).out"
head -c 9000000 /dev/zero >huge
api alice POST job/submit "" --data-binary @huge
expect 413 "$STATUS"
api alice POST job/submit "$(job true 'excluded_nodes: ["a[1-40000]"]' | jq '{jobs: [.job, .job]}')"
expect_error 422 9000 "components that name too many nodes"

must_api alice POST job/submit "$(job true 'hold: true, cpu_frequency: "low", tres_freq: "gpu:high", minimum_cpus: 3')"
must_api alice GET "job/$(got .job_id)"
expect '[2147483649,2155872256,"gpu:high",3]' \
  "$(got '.jobs[0] | [.cpu_frequency_maximum.number, .cpu_frequency_governor.number, .tres_freq, .cpus.number]')" "fields that are read back"

# immediate, and end_time in a change
cancel_all
NOW_OR_NEVER=$(job 'sleep 300' 'immediate: true, required_nodes: ["n1"], shared: ["none"], time_limit: 30')
must_api alice POST job/submit "$NOW_OR_NEVER"
JOB=$(got .job_id)
await_state "$JOB" RUNNING
must_api alice POST job/submit "$NOW_OR_NEVER"
await_end "$(got .job_id)"
must_api alice POST "job/$JOB" "{\"end_time\": $((EPOCHSECONDS + 600))}"
expect_match '00:(09|1[01]):..' "$(shown job "$JOB" TimeLimit)"
