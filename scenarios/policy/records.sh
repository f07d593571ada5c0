#!/bin/bash
# sacctmgr lists who changed what, what was deleted, and when nodes were drained.
# sacctmgr(1): SPECIFICATIONS FOR TRANSACTIONS, SPECIFICATIONS FOR EVENTS, WithDeleted
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

list() { sacctmgr -nP list "$@" | one_line; }
add_account pa
add_user alice pa
manage modify user alice set maxjobs=40
expect 'root|max_jobs=40' "$(list transactions user=alice action='Modify Associations' format=actor,info)"
manage delete user alice
expect 'root' "$(list users format=user)"
expect 'alice / root' "$(list users withdeleted format=user)"

must scontrol update node=n2 state=drain reason='bad disk'
expect 'n2|DRAIN|bad disk|root(0)|Unknown' "$(list events event=node format=nodename,state,reason,user,end)"
must scontrol update node=n2 state=resume
expect '' "$(list events event=node condflags=open)"
expect_match '20.*' "$(list events nodes=n2 format=end)"
