#!/bin/bash
# Output forms: columns of fixed or asked width, '+' where text was cut, -p and -P with bars, -n without header; an
# unknown field exits 1.
# sacctmgr(1): OPTIONS, format=
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa description="a very long description indeed"
add_user alice pa
expect '   Account                Descr                  Org 
---------- -------------------- -------------------- 
        pa a very long descrip+                   pa ' "$(sacctmgr list account pa)"
expect 'User             Def Acct 
---- -------------------- 
ali+                   pa ' "$(sacctmgr list user alice format=user%4,defaultaccount%20)"
expect 'User       Def Acct   
---------- ---------- 
alice      pa         ' "$(sacctmgr list user alice format=user%-10,defaultaccount%-10)"
expect 'User|Def Acct|
alice|pa|' "$(sacctmgr -p list user alice format=user,defaultaccount)"
expect 'User|Def Acct
alice|pa' "$(sacctmgr -P list user alice format=user,defaultaccount)"
expect 'alice|pa' "$(sacctmgr -nP show user name=alice format=user,defaultaccount)"
run sacctmgr list user alice format=user,bogus
expect "1:Unknown field 'bogus'" "$RC:$OUT$ERR"
