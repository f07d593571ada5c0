#!/bin/bash
# A job that names a reservation is considered before jobs with a higher priority.
# "Scheduling Configuration Guide": order of the queue
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa maxjobs=0
add_reservation own nodes=n1 users=alice starttime=now duration=120
submit alice -p high
higher=$JOB
submit alice -p main --reservation=own
manage modify user alice set maxjobs=1
await_state $JOB RUNNING
await_reason $higher AssocMaxJobsLimit
