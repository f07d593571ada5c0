#!/bin/bash
# POST creates a reservation, or changes the one with its name. A list with a wrong description changes nothing.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
# shellcheck disable=SC2119 # it needs no further line
start_rest_site
ROOT=$(token root) LATER='start_time: 2082758400, duration: 60, users: ["alice"]'
listed() { jq -nc "{reservations: [$1]}"; }

api alice POST reservations "$(listed "{name: \"r\", $LATER, node_count: 1}")"
expect_error 422 2010
must_api "$ROOT" POST reservations "$(listed '
  {name: "r", '"$LATER"', node_list: ["n[1-2]"], flags: ["DAILY", "PURGE_COMP"], purge_completed: {time: 70}},
  {name: "g", '"$LATER"', tres: [{type: "cpu", count: 2}, {type: "gres", name: "gpu", count: 1}]}')"
expect '["r",60,"g",60]' "$(got '[.reservations[] | .name, .duration.number]')"
expect_part TRES=cpu=2,gres/gpu=1 "$(scontrol show reservation g)"
must_api "$ROOT" POST reservation '{"name": "r", "duration": 5, "flags": ["DURATION_PLUS", "NO_DAILY"], "users": ["+bob"]}'
must_api "$ROOT" POST reservation '{"name": "r", "users": ["-alice"]}'
must_api "$ROOT" GET reservation/r
expect '["bob",2082762300,["SPEC_NODES","PURGE_COMP"],70]' \
  "$(got '.reservations[0] | [.users, .end_time.number, .flags, .purge_completed.time.number]')"

BEFORE=$(scontrol show reservation)
for members in 'flags: ["BOGUS"]' 'burst_buffer: "b"' 'duration: 1e10' 'duration: -1' 'start_time: 1e18' \
  'users: ["+alice", "-bob"]' 'tres: [{}]' 'name: ""' 'name: "new"'; do
  api "$ROOT" POST reservations "$(listed '{name: "g", comment: "c"}, {name: "r", '"$members}")"
  expect 422 "$STATUS" "$members"
done
expect "$BEFORE" "$(scontrol show reservation)"
api "$ROOT" POST reservations "$(listed '{name: "g", comment: "c"}, {name: "r", node_list: ["zz"]}')"
expect_error 422 2018
expect 'The items before index 1 were carried out' "$(got '.warnings[0].description')"

# The answer is a description that can be sent again, also after the start.
must_api "$ROOT" POST reservations "$(listed '{name: "now", start_time: (now - 5 | floor), duration: 9, users: ["bob"], node_list: ["n4"]}')"
must_api "$ROOT" POST reservations "$BODY"

# A repeat with the same key changes nothing, although the reservation exists by then.
KEYED=("$ROOT" POST reservations "$(listed "{name: \"k\", $LATER, node_count: 1}")" -H 'Idempotency-Key: one')
must_api "${KEYED[@]}"
must scontrol update reservation=k duration=70
must_api "${KEYED[@]}"
expect_part Duration=01:10:00 "$(scontrol show reservation k)"

api alice DELETE reservation/r
expect_error 422 2010
must_api "$ROOT" DELETE reservation/r
api "$ROOT" DELETE reservation/r
expect_error 422 2053
