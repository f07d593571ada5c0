#!/bin/bash
# A user is added to an account; the first account becomes the default; unknown accounts and a missing account are
# refused with exit 1.
# sacctmgr(1): SPECIFICATIONS FOR USERS (Account, DefaultAccount); accounting web page
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb
C=$(conf ClusterName)
run sacctmgr -i add user alice account=pa
expect "0: Adding User(s)
  alice
 Settings
 Associations =
  C = $C        A = pa                   U = alice    " "$RC:$OUT"
run sacctmgr -i add user alice account=pb fairshare=5 maxjobs=3
expect "0: Associations =
  C = $C        A = pb                   U = alice    " "$RC:$(grep -A1 Associations <<<"$OUT")"
expect 'alice|pa|None' "$(sacctmgr -nP list user alice format=user,defaultaccount,admin)"
expect 'alice|pa|1|
alice|pb|5|3' "$(sacctmgr -nP list user alice withassoc format=user,account,share,maxjobs | sort)"
run sacctmgr -i add user alice account=pa
expect "1:Request didn't affect anything" "$RC:$(head -1 <<<"$OUT")"
run sacctmgr -i add user bob account=nosuch
expect "1" "$RC" "exit code "
expect "No account nosuch on cluster $C, skipping." "$(head -1 <<<"$OUT")"
run sacctmgr -i add user alice account=nosuch,root
expect "0:No account nosuch on cluster $C, skipping.
  C = $C        A = root                 U = alice    " "$RC:$OUT"
must sacctmgr -i delete user alice account=root
run sacctmgr -i add user bob
expect "1: Need name of account to add user to." "$RC:$ERR"
