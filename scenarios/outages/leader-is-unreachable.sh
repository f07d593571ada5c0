#!/bin/bash
# No host reaches the leader's SlurmctldPort, first at all and then with large packets. Followers relay: no job ends, and commands
# and the REST API are served. The nodes return to the direct path when it works.
# docs/reference/guarantees.md: P13
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/rest.sh"
need nft
start_rest_site SlurmdTimeout=12 SlurmctldParameters=muster_rest_port=6830,muster_election_ms=3000
make_leader c1
URL=http://127.0.0.2:6830

# lose MATCH: drops the packets to c1's port for clients that match.
lose() {
  nft -f - <<RULES
table ip cut {
  chain input {
    type filter hook input priority 0
    ip daddr 127.0.0.1 tcp dport 6817 $1 drop
  }
}
RULES
}

# routes: for each node, its last change of route.
routes() {
  local log
  for log in "$DIR"/log/n?.out; do grep -oE 'relays the session|answers directly again' "$log" | tail -1; done | uniq -c | xargs
}

submit alice -N4 --no-requeue --wrap 'sleep 1000'
lasting=$JOB
await_state "$lasting" RUNNING

lose ''
cut_at=$SECONDS
expect_accepted "without a link to the leader"
must_api alice POST job/submit "$(job true 'hold: true')"
await 15 '4 relays the session' routes
# The nodes of one relay find the other.
kill_daemons c3
start_again c3
must srun --jobid="$lasting" --overlap -N4 true
sleep $((cut_at + 14 > SECONDS ? cut_at + 14 - SECONDS : 0))
expect "RUNNING c1" "$(job_state "$lasting") $(leader)" "after SlurmdTimeout"
nft delete table ip cut
await 15 '4 answers directly again' routes

lose 'meta length > 1200'
PADDING=$(printf %5000s '') expect_accepted "while large packets are lost"
nft delete table ip cut
expect RUNNING "$(job_state "$lasting")"
