#!/bin/bash
# Max* limits set on an account are shown on its members until they have their own; woplimits shows only what was set;
# -1 gives the parent's back.
# sacctmgr(1): MaxJobs ('overridden if set directly on a user'), WOPLimits; resource_limits: order of associations
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa maxjobs=7 maxwall=1:30:00 grptres=cpu=10,mem=2G
add_account pb parent=pa maxsubmit=9
add_user alice pb
limits() { sacctmgr -nP list assoc account=pa,pb "$@" format=account,user,maxjobs,maxsubmit,maxwall,grptres; }
expect 'pa||7||01:30:00|cpu=10,mem=2G
pb||7|9|01:30:00|
pb|alice|7|9|01:30:00|' "$(limits)"
expect 'pa||7||01:30:00|cpu=10,mem=2G
pb|||9||
pb|alice||||' "$(limits woplimits)"
manage modify user alice where account=pb set maxjobs=3
manage modify account pa set grptres=mem=-1
expect 'pa||7||01:30:00|cpu=10
pb||7|9|01:30:00|
pb|alice|3|9|01:30:00|' "$(limits)"
manage modify user alice set maxjobs=-1
expect 'pb|alice|7|9|01:30:00|' "$(limits | tail -1)"
