#!/bin/bash
# A coordinator may change, add and remove what lies under the account, and nothing else; a plain user may not.
# sacctmgr(1): coordinator; accounting web page
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb parent=pa
add_user alice pb
add_user bob pb
run sacctmgr -i add coordinator account=pa names=alice
expect "0: Adding Coordinator User(s)
  alice
 To Account(s) and all sub-accounts
  pa" "$RC:$OUT"
expect 'pa|alice
pb|alice' "$(sacctmgr -nP list account withcoord pa,pb format=account,coordinators)"
run as alice sacctmgr -i modify user bob where account=pb set maxjobs=3
expect 0 $RC "coordinator's modify: exit code "
run as alice sacctmgr -i add user carol account=pb
expect 0 $RC "coordinator's add user: exit code "
run as alice sacctmgr -i add account pd parent=pa
expect 0 $RC "coordinator's add account: exit code "
run as alice sacctmgr -i add account pe parent=root
expect 1 $RC "add account under root: exit code "
expect " error: Only admins/operators/coordinators can add accounts" "$OUT$ERR"
run as alice sacctmgr -i add qos pq1
expect 1 $RC "coordinator's add qos: exit code "
expect_part "Problem adding QOS: Access/permission denied" "$OUT$ERR"
run as bob sacctmgr -i modify user alice where account=pb set maxjobs=3
expect 1 $RC "plain user's modify: exit code "
expect_part "Your user doesn't have privilege to perform this action" "$ERR"
expect 'pb|bob|3' "$(sacctmgr -nP list assoc user=bob format=account,user,maxjobs)"
run sacctmgr -i delete coordinator account=pa names=alice
expect 0 $RC "exit code"
run as alice sacctmgr -i modify user bob where account=pb set maxjobs=4
expect 1 $RC "former coordinator's modify: exit code "
