#!/bin/bash
# scontrol top puts a job before all others of the same user, partition, account and QOS, and leaves other users' jobs.
# scontrol(1): top
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=0
add_user alice pa
add_user bob pa
submit alice
A=$JOB
submit alice
B=$JOB
submit bob
O=$JOB
submit alice
C=$JOB
run as alice scontrol top $C
expect 0 $RC "exit code"
expect "$C" "$(squeue -h -u alice -S -p -o %i | head -1)" "first job"
[ "$(queued $C %Q)" -gt "$(queued $A %Q)" ] || fail "priority of the top job over $(queued $A %Q)" "$(queued $C %Q)"
run as alice scontrol top $O
expect 1 $RC "another user's job: exit code "
expect 0 "$(shown job $O Nice)" "bob's nice value"
