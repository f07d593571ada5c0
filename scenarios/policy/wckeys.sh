#!/bin/bash
# Jobs carry a workload key: the user's default with a '*' before it, or the one asked for; sacctmgr lists, adds and
# removes keys.
# wckey web page; sacctmgr(1): WCKeys, DefaultWCKey
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
C=$(conf ClusterName)
sacctmgr -i delete user alice wckeys=k1,k2 >/dev/null 2>&1
manage add user alice wckeys=k1,k2
keys() { sacctmgr -nP list wckeys where user=alice format=wckey,cluster,user | grep '^k'; }
expect "k1|$C|alice
k2|$C|alice" "$(keys)"
manage modify user alice set defaultwckey=k2
expect "alice|k2" "$(sacctmgr -nP list user alice format=user,defaultwckey)"
submit alice --hold
expect "*k2" "$(queued $JOB %w)"
submit alice --hold --wckey=k1
expect k1 "$(queued $JOB %w)"
await 15 "k1" sacct -nXP -j $JOB -o wckey
run sacctmgr -i delete user alice wckeys=k1
expect 0 $RC "exit code"
expect "k2|$C|alice" "$(keys)"
