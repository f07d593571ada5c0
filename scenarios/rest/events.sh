#!/bin/bash
# A stream of events resumes at another controller without a gap, respects PrivateData, and ends with its token.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
unset SCENARIO_KILL_LEADER
start_rest_site PrivateData=jobs

TOKEN=$(token alice)
# follow CONTROLLER QUERY [ARGUMENT OF CURL]...
follow() {
  curl -Ns --noproxy '*' -H "Authorization: Bearer $TOKEN" -H 'Accept: text/event-stream' "${@:3}" \
    "http://127.0.0.$1:6830/muster/v1/events?job_fields=name&node_fields=name,reason&$2"
}
names() { sed -n 's/^data: //p' "$1" | jq -r '.jobs[]?.name' | sort -u | xargs; }
kinds() { sed -n 's/^event: //p' "$1" | uniq | xargs; }

must as alice sbatch -H -J before --wrap true
find_leader
follow "${LEADER#c}" "" >first &
FIRST=$! OTHER=$((${LEADER#c} % 3 + 1))
await 20 "reset change synced*" kinds first
must as bob sbatch -H -J private --wrap true
must as alice sbatch -H -J during --wrap true
await 20 "before during" names first
kill_leader
wait $FIRST
must as alice sbatch -H -J missed --wrap true
follow $OTHER "" -H "Last-Event-ID: $(sed -n 's/^id: //p' first | tail -1)" >second &
await 20 "*missed" names second
expect change "$(kinds second)"

follow $OTHER "subjects=nodes&initial=false" -H 'Last-Event-ID: 99-1' >nodes &
await 20 "reset synced*" kinds nodes
must scontrol update nodename=n2 state=drain reason=disk
await 20 '*{"name":"n2","reason":"disk"}*' cat nodes
NODES=$!
echo WaitTime=9 >>"$SLURM_CONF"
must scontrol reconfigure
wait $NODES
follow $OTHER subjects=nodes -H "Last-Event-ID: $(sed -n 's/^id: //p' nodes | tail -1)" >reconfigured &
await 20 "reset change synced*" kinds reconfigured

API=/muster/v1
for query in subjects=racks users=nosuch job_id=x job_fields=nosuch; do
  api alice GET "events?$query"
  expect 422 "$STATUS" "$query"
done
TOKEN=$(scontrol token username=alice lifespan=3 | cut -d= -f2)
follow $OTHER "" --max-time 60 >/dev/null || wrong "the stream has outlived its token"
