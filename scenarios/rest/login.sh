#!/bin/bash
# The link of `muster web` gives a cookie, which pages of other origins cannot use, and a token for the other controllers.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300

must as alice muster web
URL=${OUT%%/#*} CODE=${OUT#*#login=} SESSION=/muster/v1/session PAGE=(-b jar -H 'X-Requested-With: muster')
api "$CODE" GET jobs
expect_error 511 1007 "the code as a token"
http POST $SESSION -H "Authorization: Bearer $(token alice)"
expect_error 422 9000 "a token as the code"
http POST $SESSION -H "Authorization: Bearer $CODE" -c jar -D headers
expect "alice user 3" "$(got '"\(.user) \(.role) \(.controllers | length)"')"
expect_part "; Path=/; HttpOnly; SameSite=Strict" "$(<headers)"
STANDBY=$(got .standby_token) END=$(got .expires)

http GET "$API/jobs" "${PAGE[@]}"
expect "200 alice" "$STATUS $(got .meta.client.user)"
http GET "$API/job/1/requeue" -b jar
expect 401 "$STATUS" "the cookie alone"
http GET "$API/job/1/requeue" -H "Authorization: Bearer $STANDBY" -H 'Sec-Fetch-Site: cross-site'
expect 403 "$STATUS" "an image, with the token of a proxy"
http POST "$API/job/submit" -H "Authorization: Bearer $STANDBY" -H 'Origin: http://other.example' -H 'Content-Type:' -d "$(job true)"
expect "403 " "$STATUS $(squeue -h -t all)" "a form"

allowed() { http OPTIONS "$API/jobs" -H "Origin: $1" -D headers && sed -n 's/^access-control-allow-origin: \(.*\)\r/\1/p' headers; }
expect http://127.0.0.3:6830 "$(allowed http://127.0.0.3:6830)"
expect "" "$(allowed http://127.0.0.3:6831)"
URL=http://127.0.0.3:6830 http GET $SESSION -H "Authorization: Bearer $STANDBY"
expect "alice c3 $END" "$(got '"\(.user) \(.controller) \(.expires)"')"
http GET $SESSION -H "Authorization: Bearer $(token root)"
expect "administrator null" "$(got '"\(.role) \(.standby_token)"')"

http DELETE $SESSION "${PAGE[@]}" -D headers
expect_part "set-cookie: muster_plain=; Max-Age=0;" "$(<headers)"
expect 0 "$({ cat "$DIR"/log/*.out && muster audit; } | grep -cF -e "${CODE##*.}" -e "${STANDBY##*.}")" "lines with a token"

# A second line of SlurmctldParameters drops the port. The diff, the warning and `muster web` all name that option.
echo SlurmctldParameters=enable_expedited_requeue >>"$SLURM_CONF"
expect_part "- SlurmctldParameters loses muster_rest_port" "$(muster config diff)" "the diff"
must scontrol reconfigure
expect_part "this one drops muster_rest_port." "$ERR" "the warning"
await 15 '*add muster_rest_port=PORT to SlurmctldParameters*' sh -c 'muster web 2>&1'
