#!/bin/bash
# Without "safe", a job starts while minutes are left and ends when they are used up. RawUsage=0 gives them back.
# slurm.conf(5): AccountingStorageEnforce. Waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site tiers

add_account pa grptresmins=cpu=1
add_user alice pa
submit alice -n16 -t 20 -o "$WORK/spent.out" --wrap 'srun -n1 sleep 1000'
await 130 "TIMEOUT TimeLimit" queued $JOB "%T %r"
reason='REASON: Job is at or exceeds association (acc=pa/user=(null)/part=(null)) group max TRES(cpu) minutes of 1 with'
await 10 "*JOB $JOB ON*DUE TO TIME LIMIT ***$reason*" cat spent.out
cause='It was ended because account pa had used up its budget of cpu minutes (GrpTRESMins).'
expect_part "$cause" "$(muster why $JOB)"
expect "Note: $cause" "$(seff $JOB | grep -oE '^Next time.*|^Note: .*\)\.')" "the advice of seff"
submit alice --wrap true
await_reason $JOB AssocGrpCPUMinutesLimit
manage modify account pa set rawusage=0
await_state $JOB COMPLETED
