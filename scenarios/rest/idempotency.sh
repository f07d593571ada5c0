#!/bin/bash
# A change with an Idempotency-Key is made once, whichever controller gets its repeats.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300

BODY_OF_JOB=$(job $'#SBATCH --begin=now+1hour\ntrue')
# submit_at CONTROLLER USER KEY
submit_at() {
  URL=http://127.0.0.$1:6830 must_api "$2" POST 'job/submit?sbatch_lines=true' "$BODY_OF_JOB" -H "Idempotency-Key: $3"
  IDS+=("$(got .job_id)")
}
submit_at 1 alice one
kill_leader
submit_at 2 alice one
submit_at 3 alice one
submit_at 1 bob one
submit_at 1 alice two
expect "1 1 1 2 3" "${IDS[*]}"
api alice POST job/submit "$(job false)" -H 'Idempotency-Key: one'
expect "422 this request id was used before, with other content" "$STATUS $(got '.errors[0].source')"
api alice POST job/submit "$(job false)" -H "Idempotency-Key: $(printf %0257d 1)"
expect_error 422 9000
expect "1 2 3" "$(squeue -h -t all -S i -o %i | xargs)"

for _ in 1 2; do
  must_api alice DELETE jobs '{"jobs": ["1", "3"]}' -H 'Idempotency-Key: three'
  expect '[]' "$(got .status)"
done
expect 2 "$(squeue -h -o %i)"
