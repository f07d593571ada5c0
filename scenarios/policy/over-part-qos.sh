#!/bin/bash
# The QOS of the partition decides before that of the job, unless this has the flag OverPartQOS.
# sacctmgr(1): OverPartQOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pp maxtres=cpu=2 maxwall=10
add_qos pq maxtres=cpu=4
add_account pa
add_user alice pa qos=pq defaultqos=pq
add_partition p1 Nodes=ALL QOS=pp
submit alice -p p1 -n4
await_reason $JOB QOSMaxCpuPerJobLimit
manage modify qos pq set flags=overpartqos
await_state $JOB RUNNING
submit alice -p p1 -t 11
await_reason $JOB QOSMaxWallDurationPerJobLimit
