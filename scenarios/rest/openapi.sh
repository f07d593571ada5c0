#!/bin/bash
# The OpenAPI document is true of the answers in all versions, and describes each of their members.
# docs/reference/rest-operations.md lists its operations.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
. "$(dirname "$0")/../lib/populated.sh"
. "$(dirname "$0")/../lib/reference.sh"
need python3
start_populated_site MinJobAge=300
until_true 60 "the controllers" do_all_vote || exit 1
must_api root GET ping
http GET /openapi.json -H "X-SLURM-USER-TOKEN: $(token root)"
expect_reference rest-operations.md "$(operation_tables <<<"$BODY")"

DB=/slurmdb/v0.0.45
python3 "$SCENARIOS/lib/check-answers" "$URL" "$(token root)" "$PATH_NAMES" >differences 2>&1 <<END
200 GET $API/jobs/?fields=job_id,time_limit.number&count_by=job_state,priority,hold
304 GET $API/nodes/?update_time=9000000000
404 GET $API/job/999
422 GET $API/node/nosuch
422 GET $API/jobs/?limit=many
400 POST $API/job/submit {
422 POST $API/job/submit {}
200 POST $API/job/submit $(job true 'hold: true, time_limit: {set: true, number: 5}, mail_type: ["END"], argv: ["a"]')
200 POST $API/job/allocate {"job": {"hold": true, "minimum_nodes": 1, "shared": ["none"]}}
200 POST $API/job/3 {"comment": "changed"}
200 DELETE $API/job/999
200 DELETE $API/jobs/ {"jobs": ["3", "999"], "signal": "KILL"}
200 POST $API/jobs/requeue {"jobs": ["1"], "flags": ["Hold"]}
200 POST $API/node/n4 {"state": ["RESUME"], "weight": {"set": true, "number": 2}}
200 POST $API/partitions/ {"partitions": [{"name": "new", "nodes": {"configured": "n1"}}]}
200 POST $API/reservation {"name": "new", "node_list": ["n3"], "users": ["alice"],
  "start_time": {"set": true, "number": $((EPOCHSECONDS + 86400))}, "duration": {"set": true, "number": 5}}
200 POST /util/v0.0.45/hostnames {"hostlist": "n[1-2]"}
200 POST /util/v0.0.45/hostlist {"hostnames": ["n1", "n2"]}
200 GET $DB/accounts/?WithAssociations=true&WithCoordinators=true
200 GET $DB/users/?with_assocs=true&with_coords=true&with_wckeys=true
200 POST $DB/job/2 {"comment": {"job": "changed"}}
200 POST $DB/qos/ {"qos": [{"name": "low", "limits": {"max": {"tres": {"total": [{"type": "cpu", "count": 2}]}}}}]}
200 POST $DB/accounts_association/ {"association_condition": {"accounts": ["art"]}, "account": {"description": "a"}}
200 POST $DB/users_association/ {"association_condition": {"accounts": ["art"], "users": ["bob"],
  "association": {"maxjobs": {"set": true, "number": 1}}}, "user": {}}
304 POST $DB/users_association/ {"association_condition": {"accounts": ["art"], "users": ["bob"]}, "user": {}}
200 DELETE $DB/associations/?user=bob
200 DELETE $DB/account/art
200 DELETE $DB/qos/low
404 GET /muster/v1/job/999/why
200 GET /muster/v1/job/4/why
200 GET /muster/v1/job/6/script
200 GET /muster/v1/job/6/draft
200 POST /muster/v1/draft/check {"draft": {"script": "#!/bin/sh\n#SBATCH -t5", "options": {"time": "6"}}}
200 POST /muster/v1/draft/submit {"draft": {"script": "#!/bin/sh", "options": {"hold": ""}, "directory": "/tmp"}}
200 GET /muster/v1/limits?user=alice
200 POST /muster/v1/config/check {"text": "NoSuchKey=1"}
END
expect "0 " "$? $(<differences)"
