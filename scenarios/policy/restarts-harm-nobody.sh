#!/bin/bash
# A restart does not preempt with its priority, and nothing is ended for a start that a limit would refuse. A job whose
# output cannot be opened tries again.
# docs/using/training.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos SlurmctldParameters=enable_expedited_requeue PreemptMode=REQUEUE,WITHIN
add_account lab GrpTRESMins=cpu=481
add_account other
add_user alice lab
add_user bob,carol other

submit carol -N4 --exclusive --nice=5000 --auto-resume && victim=$JOB
await_state "$victim" RUNNING
submit alice --exclusive -t 60 --auto-resume && training=$JOB
await_state "$training" RUNNING
await_reason "$victim" BeginTime

mkdir -m 700 away
submit bob --auto-resume -o "$WORK/away/out" --wrap true
await 15 '[1-9]' shown job "$JOB" Restarts
chmod 777 away
await_state "$JOB" COMPLETED 40

# Eight seconds on eight CPUs leave less than another hour of the budget.
sleep 9
must scontrol update NodeName="$(queued "$training" %N)" State=FAIL Reason=fan
await 15 "*job $training was not moved*AssocGrpCPUMinutesLimit*" muster status
expect_part "It computes on although" "$(muster why "$training")"
expect "RUNNING 0" "$(job_state "$training") $(shown job "$training" Restarts)"
must sacctmgr -i modify account lab set GrpTRESMins=cpu=9000
await 15 1 shown job "$training" Restarts
