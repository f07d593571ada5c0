#!/bin/bash
# Without "safe", a job starts while minutes are left and ends when they are used up. RawUsage=0 gives them back.
# slurm.conf(5): AccountingStorageEnforce. Waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa grptresmins=cpu=1
add_user alice pa
submit alice -n16
await 130 "TIMEOUT TimeLimit" queued $JOB "%T %r"
submit alice --wrap true
await_reason $JOB AssocGrpCPUMinutesLimit
manage modify account pa set rawusage=0
await_state $JOB COMPLETED
