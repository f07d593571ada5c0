#!/bin/bash
# A job that recovers from a fault computes again as soon as the site's rules allow, and `muster why` names what holds it.
# docs/using/training.md
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos ReturnToService=1 SlurmctldParameters=enable_expedited_requeue RebootProgram=/run/scenario/etc/programs/reboot ResumeTimeout=600
manage add qos high preempt=normal
add_account lab qos=normal,high
add_account other
add_user alice lab
add_user bob other

# train OPTION...: a job on n1 and n2.
train() {
  await 30 idle eval 'sinfo -hN -o %T | sed s,reserved,idle, | sort -u'
  submit alice -N2 --exclusive -t 120 --auto-resume "$@" && training=$JOB
  await 15 'RUNNING n\[1-2\]' queued "$training" '%T %N'
}
strike() { must scontrol update NodeName=n2 State=DOWN Reason=fan; }
is_held_by() { await 20 "*EXPEDITING*$1*" muster why "$training"; }
OWN_AND_SPARE='n\[1,[34]\]'
# computes_on REGEX WHAT: ends the case.
computes_on() {
  await 20 RUNNING job_state "$training"
  expect_match "$1 1" "$(queued "$training" %N) $(shown job "$training" Restarts)" "$2"
  cancel_all
  must scontrol update NodeName=n2 State=RESUME
}

# A reservation of others has the spare nodes.
train
add_reservation course Users=bob Nodes='n[3-4]' StartTime=now Duration=60
strike
is_held_by 'Reservation course keeps it from n?3-4?'
must scontrol delete ReservationName=course
computes_on "$OWN_AND_SPARE" "after a reservation"

# The job's own reservation replaces the node.
add_reservation own Users=alice NodeCnt=2 StartTime=now Duration=600 Flags=REPLACE_DOWN
train --reservation=own
strike
computes_on "$OWN_AND_SPARE" "in its reservation"
must scontrol delete ReservationName=own

# The budget is too small for another run.
train
manage modify account lab set GrpTRESMins=cpu=1000
strike
is_held_by 'Account lab is limited to 1000 cpu-minutes'
manage modify account lab set GrpTRESMins=cpu=-1
computes_on "$OWN_AND_SPARE" "with a larger budget"

# A limit of its QOS has room for one job. Its user's next job does not get that place.
manage modify qos normal set MaxJobsPerUser=1
train
submit alice
await_reason "$JOB" QOSMaxJobsPerUserLimit
strike
computes_on "$OWN_AND_SPARE" "at a limit of its QOS"
train
manage modify qos normal set MaxJobsPerUser=0
strike
is_held_by 'may run 0 jobs at a time (MaxJobsPerUser)'
manage modify qos normal set MaxJobsPerUser=-1
computes_on "$OWN_AND_SPARE" "after a limit of its QOS"

# Another job waits for its licenses.
train -L matlab:4
submit bob -L matlab:1
await_reason "$JOB" Licenses
strike
computes_on "$OWN_AND_SPARE" "with its licenses"

# It preempts for its replacement, also if a maintenance shortens its run.
train --qos=high
submit bob -N2 --exclusive -t 30
await_state "$JOB" RUNNING
add_reservation service Users=root Nodes=ALL Flags=MAINT,IGNORE_JOBS StartTime=now+1hour Duration=60
strike
computes_on "$OWN_AND_SPARE" "by preemption, before a maintenance"
must scontrol delete ReservationName=service

# The spare nodes are drained.
train
must scontrol update NodeName='n[3-4]' State=DRAIN Reason=cables
strike
is_held_by 'It needs nodes that are out of service'
must scontrol update NodeName='n[3-4]' State=RESUME
computes_on "$OWN_AND_SPARE" "after a drain"

# A rolling reboot takes each node as soon as it is free, so the job gets the first two that are back.
train
must scontrol reboot ASAP n1,n3,n4
strike
is_held_by 'It needs nodes that are out of service'
for node in n3 n4; do
  await 20 '*REBOOT_ISSUED*' shown node $node State
  cat /proc/sys/kernel/random/uuid >"boot.$node"
  mount --bind "boot.$node" /proc/sys/kernel/random/boot_id
  restart_node $node
  await 20 '@(IDLE|ALLOCATED|MIXED)?(+PLANNED)' shown node $node State
done
computes_on 'n\[3-4\]' "in a rolling reboot"
