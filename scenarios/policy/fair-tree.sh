#!/bin/bash
# Fair tree: EffectvUsage = own usage / parent's; NormShares = own shares / siblings'; LevelFS = NormShares /
# EffectvUsage; users are ranked depth first.
# fair_tree web page; sshare(1); waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pf usagefactor=1000
add_account pt
add_account pa parent=pt fairshare=3
add_account pb parent=pt fairshare=1
Q="qos=normal,pf defaultqos=pf"
add_user alice pa fairshare=2 $Q
add_user bob pa fairshare=1 $Q
add_user carol pb $Q
submit alice -n8 --wrap 'sleep 6'
A=$JOB
submit bob --wrap 'sleep 2'
submit carol -n8 --wrap 'sleep 12'
await_state $A COMPLETED
await_state $JOB COMPLETED
# A calculation while the jobs ran has counted only a part. The next one shows by the decay of the usage.
used=$(share pb carol rawusage)
has_decayed() { [ "$(share pb carol rawusage)" -lt "$used" ]; }
eventually 75 has_decayed || fail "less usage than $used" "$(share pb carol rawusage)"
await 75 '0.[0-9]*[1-9]*' share pb carol fairshare
expect_level() {
  local s e l
  IFS='|' read -r s e l <<<"$(share "$1" "$2" normshares,effectvusage,levelfs)"
  expect_near "$3" "$s" 0.00001 "$1 $2 NormShares "
  expect_near "$(awk -v a="$(share "$1" "$2" rawusage)" -v b="$(share "$4" '' rawusage)" 'BEGIN {print a/b}')" "$e" 0.002 "$1 $2 EffectvUsage "
  expect_near "$(awk -v s=$s -v e=$e 'BEGIN {print s/e}')" "$l" 0.001 "$1 $2 LevelFS "
}
expect_level pa '' 0.75 pt
expect_level pb '' 0.25 pt
expect_level pa alice 0.666667 pa
expect_level pa bob 0.333333 pa
expect_level pb carol 1 pb
N=$(sacctmgr -nP list assoc format=user | grep -c .)
rank() { awk -v f="$(share $1 $2 fairshare)" -v n=$N 'BEGIN {printf "%.3f", f * n}'; }
expect_near "$(awk -v c=$(rank pb carol) 'BEGIN {print c + 2}')" "$(rank pa bob)" 0.001 "rank of bob (two before carol; FairShare x $N users)"
expect_near "$(awk -v c=$(rank pb carol) 'BEGIN {print c + 1}')" "$(rank pa alice)" 0.001 "rank of alice"
manage modify account pt set grpjobs=0
submit bob
expect_near "$(awk -v f=$(share pa bob fairshare) 'BEGIN {print f * 100000}')" "$(priority $JOB %F)" 1 "fair-share part of a new job's priority"
