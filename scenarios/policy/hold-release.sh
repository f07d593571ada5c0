#!/bin/bash
# A held job has priority 0 and reason JobHeldUser or JobHeldAdmin; the user can release only what the user held.
# scontrol(1): hold, uhold, release; squeue(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=0
add_user alice pa
submit alice --hold
expect "0 JobHeldUser" "$(queued $JOB '%Q %r')"
run as alice scontrol release $JOB
expect 0 $RC "exit code"
await_reason $JOB AssocGrpJobsLimit
[ "$(queued $JOB %Q)" -gt 0 ] || fail "a priority after release" 0
run as alice scontrol hold $JOB
expect "0 JobHeldUser" "$(queued $JOB '%Q %r')"
run scontrol release $JOB
await_reason $JOB AssocGrpJobsLimit
run scontrol hold $JOB
expect "0 JobHeldAdmin" "$(queued $JOB '%Q %r')"
run as alice scontrol release $JOB
expect 1 $RC "user's release of an admin hold: exit code "
expect_part "Access/permission denied for job $JOB" "$OUT$ERR"
run scontrol uhold $JOB
expect "0 JobHeldUser" "$(queued $JOB '%Q %r')"
run as alice scontrol release $JOB
expect 0 $RC "exit code"
