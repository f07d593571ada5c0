#!/bin/bash
# One sacctmgr manages all clusters. An association belongs to one cluster, and the other definitions are the same in all.
# Observed on Slurm 26.05 with two clusters. docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
start_clusters
listed() { words sacctmgr -nP list "$@"; }
# in_each LIST...: what each cluster has for itself.
in_each() { echo "$(listed "$@" cluster=beta) / $(listed "$@" cluster=pol)"; }
differences() { muster doctor --no-jobs | sed -n 's/^\(warning\|ok\) *clusters *//p'; }

expect "beta pol" "$(listed cluster format=cluster)"
must sacctmgr -i add account x description=dd
expect " Adding Account(s) x Settings Description = dd Organization = Parent/Account Name Associations = C = beta A = x C = pol A = x Settings" \
  " $(words echo "$OUT")"
run sacctmgr -i add account x
expect "1 Already existing account x on cluster beta Already existing account x on cluster pol" "$RC $(words echo "$OUT")"

# An account that one cluster has keeps its definition when the other gets it. The repeat adds what is missing.
add_account y cluster=beta description=first
must sacctmgr -i add account y
expect "Associations = C = pol A = y Settings Already existing account y on cluster beta" "$(words echo "$OUT")"
expect "first / first" "$(in_each account y withassoc format=description)"

add_account z cluster=beta
add_user alice,bob x
must sacctmgr -i add user bob account=z
expect_part "No account z on cluster pol, skipping." "$OUT"
expect "bob|beta|x bob|beta|z bob|pol|x" "$(listed user bob withassoc format=user,cluster,account)"
expect "root x y z" "$(listed account format=account)"
expect "bob 3" "$(sacctmgr --json list user bob withassoc | words jq -r '.users[] | .name, (.associations | length)')"
manage add coordinator account=z names=bob

# If one cluster refuses its part, none is changed.
run sacctmgr -i modify user bob set defaultaccount=z
expect "1 x / x" "$RC $(in_each user bob format=defaultaccount)"
run sacctmgr -i add account z2 parent=z
expect "1 " "$RC $(listed account z2)"

# A limit stays in the named cluster. What exists once in Slurm changes in all, and only for the selected names.
must sacctmgr -i modify account x where cluster=beta set grpjobs=2 description=ee
expect "2|ee |ee |ee / |ee |ee |ee" "$(in_each account x withassoc format=grpjobs,description)" "the account and its two users"
run sacctmgr -i modify user where account=x set adminlevel=admin
expect "1  There was a problem with your 'where' options." "$RC $ERR"
manage modify user bob where cluster=beta set adminlevel=operator
expect "None Operator / None Operator" "$(in_each user alice,bob format=adminlevel)"
manage modify user bob where cluster=beta set newname=carol
expect "alice carol root / alice carol root" "$(in_each user format=user)"
add_qos fast priority=5
expect 5 "$(beta listed qos fast format=priority)"
run sacctmgr -i delete qos id=2
expect_part "ids differ between clusters" "$ERR"

# The rights of a user or an account come along into a further cluster, if the caller may give them there.
add_account v cluster=beta
manage add user dave account=v adminlevel=operator
manage add user erin account=v adminlevel=admin
manage add coordinator account=x,v names=dave
must sacctmgr -i add user dave account=x cluster=pol
expect_part "Rights on cluster pol, as on the others dave is Operator dave coordinates x" "$(words echo "$OUT")"
add_account v cluster=pol
expect "Operator|v,x" "$(listed user dave withcoord cluster=pol format=adminlevel,coordinators)"
manage add coordinator account=x names=alice
must as alice sacctmgr -i add user erin account=x cluster=pol
expect_part "Rights on cluster pol that an administrator must give erin is Administrator" "$(words echo "$OUT")"
expect "Administrator / None" "$(in_each user erin format=adminlevel)"
manage delete user dave,erin
manage delete coordinator account=x names=alice

# The shares of a license add up.
manage add resource cad count=10 cluster=beta allowed=70
run sacctmgr -i add resource cad cluster=pol allowed=40
expect "1  The clusters together would be allowed 110 of cad@slurmdb, and it has 100." "$RC $ERR"
manage add resource cad cluster=pol allowed=30
expect "beta|70|100 pol|30|100" "$(listed resource withclusters format=cluster,allowed,allocated)"

# One question is asked for all clusters.
expect_part "Changes Discarded" "$(echo n | sacctmgr delete account y)"
expect "beta pol" "$(listed assoc account=y format=cluster)"
manage delete account y where cluster=beta
expect "y|pol" "$(listed account y withassoc format=account,cluster)"
expect "" "$(sacctmgr -nP list problem | grep 'Account has no Associations')"
manage delete account y where cluster=pol
expect "y|" "$(listed account y withassoc format=account,cluster)" "the account outlives its last association"
manage delete account y
expect "" "$(listed account y)"
must sacctmgr dump beta file=beta.cfg
expect_part "Account - 'z'" "$(<beta.cfg)"

# A host without the file learns of the other cluster from its own.
rm "$DIR/etc/clusters.conf"
add_account w
expect "beta pol" "$(listed assoc account=w format=cluster)"

# Each cluster checks rights itself, and the doctor finds what differs.
expect "beta: it answers, and has the same definitions" "$(differences)"
must beta muster cluster remove pol
must beta sacctmgr -i modify user alice set adminlevel=admin
must beta sacctmgr -i modify qos fast set priority=6
run as alice sacctmgr -i add account mine
expect "1 " "$RC $(listed account mine)"
expect "beta: it does not list pol
beta: it has another AdminLevel for the user alice
beta: it has other settings for the QOS fast" "$(differences)"

# An empty name is not the absence of a name, which would mean all clusters.
for words in "add account nowhere cluster=" "modify account x where cluster= set maxjobs=1" "delete user alice cluster=" \
  "modify cluster name= set maxjobs=1" "modify qos fast where cluster= set priority=1"; do
  # shellcheck disable=SC2086
  run sacctmgr -i $words
  expect_match "1 .* is empty, so nothing was changed.*" "$RC $ERR" "$words"
done

# A cluster that is added later gets the definitions with one command. Only --overwrite changes what it has.
must beta sacctmgr -i add qos local
must beta sacctmgr -i modify qos fast set maxjobs=3
must muster cluster remove beta
add_qos capped,single maxwall=10
add_qos victim
manage modify qos capped set preempt=victim
manage add resource fem count=5
manage add coordinator account=x names=alice
must muster cluster add beta 127.0.1.1
expect_part '"muster cluster sync beta"' "$ERR"
add_qos single
expect 00:10:00 "$(beta listed qos single format=maxwall)" "a QOS that is added again"
run muster cluster diff
expect "1 beta: it lacks the QOS capped
beta: it lacks the QOS victim
beta: only it has the QOS local
beta: it has other settings for the QOS fast
beta: it has another description, organization or coordinator for the account x
beta: it has another AdminLevel for the user alice
beta: it lacks the license fem@slurmdb" "$RC $OUT"
run as bob muster cluster sync beta
expect "1 " "$RC $(beta listed qos capped)" "a user without rights"
run muster cluster sync beta
expect "1 fast|6|| capped|0|00:10:00|victim" "$RC $(beta listed qos fast,capped format=name,priority,maxwall,preempt)"
must muster cluster sync beta --overwrite
expect "beta: only it has the QOS local" "$(muster cluster diff)"
must beta sacctmgr -i delete qos local
must muster cluster diff
