#!/bin/bash
# A job with several partitions has the priority of each one there, whichever it names first.
# sprio(1); "Multifactor Priority Plugin": partition factor
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos PriorityWeightAge=0

add_account pa
add_user alice pa
submit alice -N4 --exclusive
blocker=$JOB
await_state $blocker RUNNING
submit alice -N4 --exclusive -p main
earlier=$JOB
submit alice -N4 --exclusive -p main,high
cancel $blocker
await 15 "RUNNING high" queued $JOB "%T %P"
expect PENDING "$(queued $earlier)"
