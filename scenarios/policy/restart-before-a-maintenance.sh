#!/bin/bash
# A new maintenance names the jobs that reach into it. A job that recovers runs until it begins, and its output says so.
# docs/using/training.md, docs/operating/scheduling.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain ReturnToService=1 SlurmctldParameters=enable_expedited_requeue

submit bob -w n4 -t 5
submit alice -N2 -x n4 --exclusive -t 2-0 --auto-resume -o "$WORK/train.out" --wrap 'echo run; sleep 3000'
await_state "$JOB" RUNNING
run scontrol create reservation ReservationName=service Users=root Nodes=ALL Flags=MAINT,IGNORE_JOBS StartTime=now+1day Duration=60
expect "0 Reservation created: service" "$RC $OUT"
warning="scontrol: warning: job $JOB of alice on n[1-2] reaches into the maintenance: it may run until $(shown job "$JOB" EndTime)"
expect "$warning" "$ERR"
run scontrol update ReservationName=service StartTime=now+3days
expect "" "$ERR" "a maintenance after the job's end"
run scontrol update ReservationName=service StartTime=now+1hour
expect "$warning" "$ERR" "a maintenance that is moved"

must scontrol update NodeName=n2 State=DOWN Reason=fan
await 30 '*Run 2 has a time limit of only 5?:00, because a reservation begins then.*its full one of 2-00:00:00.*' cat train.out
expect "RUNNING n[1,3]" "$(queued "$JOB" '%T %N')"
expect_part "Run 2 has a time limit of only" "$(muster why "$JOB")"
[[ ! $(shown job "$JOB" EndTime) > $(shown reservation service StartTime) ]] || wrong "the run reaches into the maintenance"
