#!/bin/bash
# GrpTRES=node counts different nodes, not nodes per job: two jobs on one node use one.
# resource_limits: GrpTRES
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grptres=node=1
add_user alice pa
add_user bob pa
submit alice -w n2
await_state $JOB RUNNING
submit bob -w n2
await_state $JOB RUNNING
submit bob -w n3
await_reason $JOB AssocGrpNodeLimit
