#!/bin/bash
# Ties share the best rank and use up as many; children of an account with fairshare=parent compete one level up.
# fair_tree web page: Ties; sacctmgr(1): Fairshare=parent; waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pf usagefactor=1000
add_account pt
add_account pa parent=pt fairshare=3
add_account pb parent=pt fairshare=parent
add_account pc parent=pt fairshare=2
add_user alice pa
manage add user alice account=pb fairshare=1
manage add user carol account=pb fairshare=5
manage add user bob account=pc
manage add user carol account=pc
manage modify user alice,carol set qos+=pf
for u in "alice -A pa -n2" "carol -A pb"; do submit $u -q pf --wrap 'sleep 2'; done
await_state $JOB COMPLETED
expect parent "$(share pb '' rawshares)"
expect_near 0.272727 "$(share pa '' normshares)" 0.00001 "3 of 11 shares"
expect_near 0.454545 "$(share pb carol normshares)" 0.00001 "5 of 11 shares"
# A calculation between the two jobs has counted only the first.
await 75 '0.*[1-9]*' share pb carol normusage
await 75 '0.[0-9]*[1-9]*' share pa alice fairshare
N=$(sacctmgr -nP list assoc format=user | grep -c .)
rank() { awk -v f="$(share $1 $2 fairshare)" -v n=$N 'BEGIN {printf "%.0f", f * n}'; }
L=$(rank pa alice)
expect "inf inf" "$(share pb alice levelfs) $(share pc '' levelfs)" "LevelFS without usage"
expect "$((L + 4)) $((L + 4)) $((L + 4)) $((L + 1))" "$(rank pb alice) $(rank pc bob) $(rank pc carol) $(rank pb carol)" "ranks of three without usage, then carol in pb (alice in pa has $L)"
