#!/bin/bash
# A limit set in the QOS takes the place of the same limit of the association, higher or lower; limits that the QOS
# leaves open stay the association's.
# resource_limits: Hierarchy
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_account pa
add_user alice pa qos=normal,pq maxjobs=1 maxtresperjob=cpu=2
submit alice -n3
await_reason $JOB AssocMaxCpuPerJobLimit
submit alice -n3 -q pq
await_reason $JOB AssocMaxCpuPerJobLimit
cancel_all
manage modify qos pq set maxtresperjob=cpu=4 maxjobspu=2
submit alice -n3 -q pq
await_state $JOB RUNNING
submit alice -q pq
await_state $JOB RUNNING
submit alice -q pq
await_reason $JOB QOSMaxJobsPerUserLimit
cancel_all
submit alice -q pq -n5
await_reason $JOB QOSMaxCpuPerJobLimit
scancel $JOB
manage modify user alice set maxjobs=9
manage modify qos pq set maxjobspu=1
submit alice -q pq
await_state $JOB RUNNING
submit alice -q pq
await_reason $JOB QOSMaxJobsPerUserLimit
