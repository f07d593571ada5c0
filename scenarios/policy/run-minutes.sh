#!/bin/bash
# GrpTRESRunMins sums cpus x time left of all running jobs of the group.
# resource_limits: GrpTRESRunMins
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grptresrunmins=cpu=100
add_user alice pa
add_user bob pa
submit alice -n2 -t 30
A=$JOB
await_state $A RUNNING
submit bob -n1 -t 41
await_reason $JOB AssocGrpCPURunMinutesLimit
submit bob -n1 -t 39
await_state $JOB RUNNING
