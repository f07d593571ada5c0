#!/bin/bash
# An account stays when its association is deleted, and keeps its settings when it gets a new one.
# Observed on Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos
listed() { words sacctmgr -nP list "$@"; }
cluster=$(conf ClusterName)

add_account pa description=first organization=org fairshare=5
add_account pb parent=pa
add_user alice pa
add_user bob root
manage add coordinator account=pa names=bob
must sacctmgr -i delete account pa where "cluster=$cluster"
expect "Deleting account associations... C = $cluster A = pa of root C = $cluster A = pa U = alice C = $cluster A = pb of pa" "$(words echo "$OUT")"
expect "pa|first|org|bob pb|pb|pa|" "$(listed account pa,pb withcoord)"
expect "pa|| pb||" "$(listed account pa,pb withassoc format=account,cluster,user)"
expect "pa|None pb|None" "$(listed account pa,pb withdeleted format=account,flags)"
expect_part "|pa||Account has no Associations |pb||Account has no Associations" "$(listed problem)"

# Nothing can use it.
run sacctmgr -i add user carol account=pa
expect_part "No account pa on cluster $cluster, skipping." "$OUT$ERR"
run sacctmgr -i add account pc parent=pa
expect "1  error: No parent account 'pa' on cluster '$cluster'" "$RC $OUT$ERR"
run as alice sbatch -A pa --wrap true
expect_part "Invalid account" "$ERR"
run scontrol create reservation=r accounts=pa start=now duration=1 nodecnt=1
expect_part "Invalid account" "$ERR"
run sacctmgr -i modify account pa set fairshare=3
expect 1 "$RC"
run sacctmgr -i delete account pa where "cluster=$cluster"
expect "1  Nothing deleted" "$RC $OUT"

# It can be changed, get an association, and be deleted.
manage modify account where organization=org set description=second
must sacctmgr -i add account pa description=third
expect "Associations = C = $cluster A = pa Settings" "$(words echo "$OUT")"
expect "pa|second|$cluster|1|bob" "$(listed account pa withassoc withcoord format=account,description,cluster,share,coordinators)"
manage delete account where description=pb
expect "pa" "$(listed account pa,pb format=account)"

# An account below a deleted one stays in the same way.
add_account pb parent=pa
manage delete account pa
expect "pb|" "$(listed account pa,pb withassoc format=account,cluster)"

# A file gives it an association, and changes its own settings too.
printf '%s\n' "Cluster - '$cluster'" "Parent - 'root'" "Account - 'pb':Description='new':Organization='other':Fairshare=4" >accounts.cfg
must sacctmgr -i load accounts.cfg
expect_part "Changed description for Account pb pb -> new Changed organization for Account pb pa -> other Account Associations" "$(words echo "$OUT")"
expect "pb|new|other|$cluster|4" "$(listed account pb withassoc format=account,description,organization,cluster,share)"
