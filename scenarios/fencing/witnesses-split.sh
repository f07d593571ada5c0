#!/bin/bash
# A node and most of its witnesses are cut off from the leader together. They keep the lease alive, so the job does not
# run again. When the leader reaches most witnesses, the lease ends, and then the job runs again.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
need nft
LEASE=20
start_machines 6 ProofOfDeath=witness LeaseSec=$LEASE || exit 1
await_witnesses
run_writer

nft 'add table ip split; add set ip split far { type ipv4_addr; }
  add chain ip split input { type filter hook input priority 0; }; add rule ip split input ip saddr @far drop'
must nft 'add element ip split far { 10.77.0.11, 10.77.0.12, 10.77.0.13, 10.77.0.14 }'
await 30 '*n1 is lost: its jobs wait for LeaseSec, and for a majority of n\[2-6\] to answer*' muster fence list
sleep $LEASE
expect_first_attempt_alone "while the witnesses vouch"

nft 'delete element ip split far { 10.77.0.12 }'
await_second_attempt $((LEASE + 30))
expect 0 "$(interleaved_lines)" "interleaved lines"
