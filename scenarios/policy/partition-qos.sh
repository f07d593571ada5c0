#!/bin/bash
# A partition's QOS limits come before the job's QOS; with flag OverPartQOS on the job's QOS it is the other way round.
# qos web page: Partition QOS; sacctmgr(1): OverPartQOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pn maxjobspu=1 maxtresperjob=cpu=4
add_qos pq maxjobspu=2 maxtresperjob=cpu=6
add_qos po maxjobspu=2 maxtresperjob=cpu=6 flags=overpartqos
add_partition pp Nodes=n[1-4] QOS=pn
add_account pa
add_user alice pa qos=pq,po defaultqos=pq
expect_part "QoS=pn" "$(scontrol show partition pp)"
submit alice -p pp -n5
await_reason $JOB QOSMaxCpuPerJobLimit
scancel $JOB
submit alice -p pp
await_state $JOB RUNNING
expect pq "$(shown job $JOB QOS)" "the job's own QOS"
submit alice -p pp
await_reason $JOB QOSMaxJobsPerUserLimit
cancel_all
submit alice -q po -p pp -n5
await_state $JOB RUNNING
submit alice -q po -p pp
await_state $JOB RUNNING
submit alice -q po -p pp
await_reason $JOB QOSMaxJobsPerUserLimit
cancel_all
submit alice -q po -p pp -n7
await_reason $JOB QOSMaxCpuPerJobLimit
