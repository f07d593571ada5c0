#!/bin/bash
# While leaders are killed, each submit that a follower has answered is one job, and there is no other.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300

TOKEN=$(token alice) ANSWERED=0
for _ in 1 2 3; do
  until_true 60 "the controllers" do_all_vote || exit 1
  until_true 60 "a leader" find_leader || exit 1
  URL=http://127.0.0.$((${LEADER#c} % 3 + 1)):6830
  rm -f enough
  while [ ! -e enough ]; do
    api "$TOKEN" POST job/submit "$(job true 'hold: true')"
    echo "$STATUS $(got .job_id)"
  done >>answers &
  CLIENT=$!
  eventually 20 has_lines answers $((ANSWERED + 3)) || wrong "no answers before the kill"
  kill_leader
  ANSWERED=$(wc -l <answers)
  eventually 20 has_lines answers $((ANSWERED + 3)) || wrong "no answers after the kill"
  touch enough
  wait $CLIENT
  ANSWERED=$(wc -l <answers)
done
expect "$(squeue -h -S i -o '200 %i')" "$(<answers)"
