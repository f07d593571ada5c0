#!/bin/bash
# sacctmgr dump writes the cluster's tree: Cluster, Parent, Account and User lines with their options in a fixed order.
# sacctmgr(1): FLAT FILE DUMP AND LOAD
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa description=Y organization=Yo fairshare=7 grptres=cpu=9
add_account pb parent=pa
add_user alice pa
add_user bob pb fairshare=3 maxjobs=4
D=$(mktemp -d)
run sacctmgr dump "$(conf ClusterName)" file="$D/c.cfg"
expect 0 $RC "exit code"
expect "Account - 'pa':Description='y':Organization='yo':Fairshare=7:GrpTRES=cpu=9
Parent - 'pa'
User - 'alice':DefaultAccount='pa':Fairshare=1
Account - 'pb':Description='pb':Organization='pa':Fairshare=1
Parent - 'pb'
User - 'bob':DefaultAccount='pb':Fairshare=3:MaxJobs=4" "$(sed -n "/^Account - 'pa'/,\$p" "$D/c.cfg")"
expect "QOS - 'normal':Description='Normal QOS default'
Cluster - '$(conf ClusterName)':Fairshare=1:QOS='normal'
Parent - 'root'" "$(grep -v '^#' "$D/c.cfg" | head -3)"
