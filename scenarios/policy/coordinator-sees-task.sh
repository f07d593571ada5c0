#!/bin/bash
# With PrivateData=jobs, sacct shows a coordinator the one task of an array that ran in the coordinated account,
# and the past jobs of a removed account below it.
# slurm.conf(5): PrivateData
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos PrivateData=jobs

add_account physics
add_account biology
add_user alice physics,biology
add_user bob biology
manage add coordinator account=biology names=bob
submit alice -A physics -a 1-3 -H --wrap true
must scontrol update jobid="${JOB}_2" account=biology
must scontrol release "$JOB"
await 30 '' squeue -h
expect "${JOB}_2" "$(as bob sacct -nPX -j "$JOB" -o jobid)"

add_account cells parent=biology
add_user alice cells
submit alice -A cells --wrap true
await 30 '' squeue -h
manage delete account cells
expect "$JOB" "$(as bob sacct -nPX -a -A cells -o jobid)"
expect '' "$(as carol sacct -nPX -a -A cells -o jobid)"
