#!/bin/bash
# Reservations of cores, of TRES and of nodes with a feature; the other cores of the node stay free for all.
# scontrol(1): CoreCnt, TRES, Features
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n1,n2 corecnt=2,4
expect "n[1-2] 2 6 cpu=6" "$(shown reservation r1 Nodes) $(shown reservation r1 NodeCnt) $(shown reservation r1 CoreCnt) $(shown reservation r1 TRES)"
scontrol delete reservation=r1
add_reservation r2 starttime=now duration=10 users=alice tres=node=1,cpu=4 features=slow
expect "n3 4 slow" "$(shown reservation r2 Nodes) $(shown reservation r2 CoreCnt) $(shown reservation r2 Features)"
scontrol delete reservation=r2
add_reservation r3 starttime=now duration=10 users=alice nodes=n2 corecnt=3
submit bob -w n2 -N1 -n5
await_state $JOB RUNNING
submit bob -w n2 -N1 -n1
B=$JOB
submit alice --reservation=r3 -n3
await_state $JOB RUNNING
submit alice --reservation=r3 -n1
sleep 3
expect "PENDING PENDING" "$(queued $B) $(queued $JOB)" "jobs over each side's cores"
