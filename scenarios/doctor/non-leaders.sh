#!/bin/bash
# A controller that muster_non_leaders names hands leadership over, and keeps it while no other one can take it.
# docs/operating/controllers.md: Elections and failover
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain 'SlurmctldParameters=muster_non_leaders=c[1-2]'
leader() { muster status | awk '$2 == "leader" { print $1 }'; }

await 60 c3 leader
kill_daemons c3
await 30 'c[12]' leader
first=$(leader)
sleep 8
expect "$first" "$(leader)" "the leader among two that should not lead"
start_again c3
await 60 c3 leader

sed -i 's/=c\[1-2\]/=c1+c9/' "$SLURM_CONF"
run muster config check
expect_part 'muster_non_leaders names no SlurmctldHost: c9' "$OUT$ERR"
