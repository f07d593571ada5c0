#!/bin/bash
# LimitFactor multiplies GrpTRES and MaxTRES of associations. With Relative, limits of a QOS are percentages.
# sacctmgr(1): LimitFactor, Flags
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq limitfactor=2
add_qos pr flags=relative maxtres=cpu=25
add_account pa grptres=cpu=2
add_user alice pa qos+=pq
submit alice -n3
await_reason $JOB AssocGrpCpuLimit
submit alice -n4 -q pq
await_state $JOB RUNNING
submit alice -q pq
await_reason $JOB AssocGrpCpuLimit

add_user bob root qos=pr
submit bob -n9
await_reason $JOB QOSMaxCpuPerJobLimit
submit bob -N2 --exclusive
await_reason $JOB QOSMaxCpuPerJobLimit
submit bob -n8
await_state $JOB RUNNING
