#!/bin/bash
# sacctmgr load adds and changes what the file says and removes nothing; loading a dump unchanged adds nothing.
# sacctmgr(1): load; FLAT FILE DUMP AND LOAD
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa fairshare=7
add_user alice pa fairshare=3
C=$(conf ClusterName)
D=$(mktemp -d)
manage dump "$C" file="$D/c.cfg"
run sacctmgr -i load file="$D/c.cfg"
expect "0:For cluster $C
 Nothing new added." "$RC:$OUT"
manage add user carol account=pa
sed -i "s/Fairshare=3\$/Fairshare=13:MaxJobs=2/" "$D/c.cfg"
echo "User - 'bob':DefaultAccount='pa':Fairshare=2" >>"$D/c.cfg"
run sacctmgr -i load "$D/c.cfg"
expect 0 $RC "exit code"
expect_part " Changed fairshare             for User    alice             3 -> 13" "$OUT"
expect 'pa||7|
pa|alice|13|2
pa|bob|2|
pa|carol|1|' "$(sacctmgr -nP list assoc account=pa format=account,user,share,maxjobs)"
run sacctmgr -i load "$D/none.cfg"
expect "1: Unable to read \"$D/none.cfg\": No such file or directory" "$RC:$OUT$ERR"
