#!/bin/bash
# sacct keeps account, QOS, partition, TRES, exit code, comment and wckey of a job; other users see it with -j, and
# lists filter by -A, -q, -s.
# sacct(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_qos pq
add_user alice pa qos=normal,pq
add_user bob pa
S=$(date +%FT%T)
submit alice -q pq -n2 --mem=150 --gres=gpu:1 -t 5 --comment "first one" --wckey=wk1 -J jn --wrap 'sleep 2; exit 3'
J=$JOB
await_state $J FAILED
await 20 "$J|jn|alice|pa|pq|main|FAILED|3:0|first one|wk1" sacct -nXP -j $J -o jobid,jobname,user,account,qos,partition,state,exitcode,comment,wckey
expect "billing=2,cpu=2,gres/gpu=1,mem=150M,node=1|2|1|150M|00:05:00" "$(sacct -nXP -j $J -o alloctres,ncpus,nnodes,reqmem,timelimit)"
T=$(sacct -nXP -j $J -o elapsedraw)
expect $((2 * T)) "$(sacct -nXP -j $J -o cputimeraw)" "CPUTimeRAW (2 x $T)"
expect "$J|FAILED
$J.batch|FAILED" "$(sacct -nP -j $J -o jobid,state)"
expect "$J|alice" "$(as bob sacct -nXP -j $J -o jobid,user)"
expect "$J" "$(sacct -nXP -S $S -A pa -q pq -s F -E now -o jobid)"
expect "" "$(sacct -nXP -S $S -A pa -q normal -o jobid)"
expect "JobID|User|State
$J|alice|FAILED" "$(sacct -XP -j $J -o jobid,user,state)"
