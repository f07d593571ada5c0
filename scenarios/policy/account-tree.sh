#!/bin/bash
# Accounts form a tree: parent= places one, a later 'modify ... set parent=' moves it with its children, and 'tree'
# indents one blank a level.
# sacctmgr(1): Parent=, Tree, WithSubAccounts; defaults: description is the name, organisation the parent's name
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb parent=pa
add_account pc parent=pb
add_account pd
expect 'pb|pb|pa' "$(sacctmgr -nP list account pb)"
add_user alice pc
expect 'Account                    User     Share 
-------------------- ---------- --------- 
pa                                      1 
 pb                                     1 
  pc                                    1 
   pc                     alice         1 ' "$(sacctmgr list assoc where account=pa withsub tree format=account,user,share)"
run sacctmgr -i modify account pb set parent=pd
expect "0: Modified account associations...
  C = $(conf ClusterName)        A = pb of pa
  C = $(conf ClusterName)        A = pc                  
  C = $(conf ClusterName)        A = pc                   U = alice    " "$RC:$OUT"
expect 'pb|pd
pc|pb
pd|root' "$(sacctmgr -nP list assoc where account=pd withsub user= format=account,parentname | sort)"
run sacctmgr -i modify account pb set parent=nosuch
expect "1: Parent Account nosuch doesn't exist." "$RC:$OUT$ERR"
