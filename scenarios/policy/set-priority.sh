#!/bin/bash
# scontrol update priority= fixes a job's priority: the factors no longer count; a user may not raise it.
# scontrol(1): Priority=
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=0
add_user alice pa
submit alice
scontrol update job $JOB priority=777
expect 777 "$(queued $JOB %Q)"
await 10 "777 0 0 0" priority $JOB "%Y %J %P %N"
scontrol update job $JOB nice=10
expect 777 "$(queued $JOB %Q)" "nice on a fixed priority"
run as alice scontrol update job $JOB priority=999999
expect 1 $RC "exit code"
expect_part "Access/permission denied for job $JOB" "$OUT$ERR"
expect 777 "$(queued $JOB %Q)"
run scontrol update job $JOB priority=0
expect "0 JobHeldAdmin" "$(queued $JOB '%Q %r')"
