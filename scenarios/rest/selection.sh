#!/bin/bash
# Lists take filters, an order, pages and a choice of fields. Long ones are compressed on request, also over HTTP/2.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300

for number in $(seq 20); do as alice sbatch -H -J "a$number" -t "$number" --wrap true >/dev/null; done
must as bob sbatch -H -J 'b,1' --wrap true
must_api bob GET 'jobs?filter=user_name=alice&filter=time_limit%3E=9&sort=-time_limit&offset=1&limit=2&fields=name,time_limit.number'
expect '[{"name":"a19","time_limit":{"number":19}},{"name":"a18","time_limit":{"number":18}}] 12' "$(got '"\(.jobs) \(.page.total)"')"
must_api bob GET 'jobs?count_by=user_name&limit=0'
expect '[] [{"count":20,"values":["alice"]},{"count":1,"values":["bob"]}]' "$(got '"\(.jobs) \(.page.counts)"')"
must_api bob GET 'jobs?filter=name=b,1&fields=job_id'
expect '[{"job_id":21}]' "$(got .jobs)"
must_api bob GET 'jobs?filter=user_name=nosuch'
expect '[]' "$(got .jobs)"
must_api bob GET 'nodes?filter=name=n1%7Cn2&sort=-name&fields=name,state'
expect '[{"name":"n2","state":["IDLE"]},{"name":"n1","state":["IDLE"]}]' "$(got .nodes)"
must_api bob GET 'jobs/state?offset=20'
expect '[{"job_id":"21","state":["PENDING"]}]' "$(got .jobs)"
for query in limit=-1 filter=name filter=nmae=a fields=time_limit.nubmer sort=nosuch; do
  api bob GET "jobs?$query"
  expect_error 422 9000 "$query"
done

must_api bob GET jobs "" --compressed --http2-prior-knowledge -D headers
expect "21 null" "$(got '"\(.jobs | length) \(.page)"')"
expect_match 'HTTP/2 200.*content-encoding: gzip.*' "$(<headers)"

# A header of gRPC never leads to its status, which is HTTP 200.
api bob DELETE job/21 "" -H 'grpc-timeout: 1n'
expect 400 "$STATUS" grpc-timeout
http GET "$API/jobs" -H 'Content-Type: application/grpc'
expect 415 "$STATUS" application/grpc
