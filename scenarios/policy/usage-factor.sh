#!/bin/bash
# UsageFactor of a QOS multiplies what a job adds to the usage of its association and of all parents: cpu-seconds x
# factor; 0 adds nothing.
# sacctmgr(1): UsageFactor; sshare(1): RawUsage
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pf usagefactor=1000
add_qos pz usagefactor=0
add_account pa
add_account pb parent=pa
add_user alice pb qos=pf,pz
add_user bob pb
usage() { sshare -nP -a -A pa,pb -u "$1" -o user,rawusage | sed -n "s/^ *$1|//p"; }
submit alice -n2 -q pf --wrap 'sleep 3'
await_state $JOB COMPLETED
S=$(sacct -nXP -j $JOB -o elapsedraw)
await 5 '[1-9]*' usage alice
expect_near $((2000 * S)) "$(usage alice)" 2001 "usage of 2 cpus for $S s at factor 1000"
submit alice -n2 -q pz --wrap 'sleep 2'
await_state $JOB COMPLETED
sleep 1
expect_near $((2000 * S)) "$(usage alice)" 2001 "usage after a job at factor 0"
expect_near "$(usage alice)" "$(sshare -nP -A pa -o rawusage | head -1)" 5 "usage of the parent account"
manage modify user alice where account=pb set rawusage=0
expect 0 "$(usage alice)" "after RawUsage=0"
