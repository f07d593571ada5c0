#!/bin/bash
# scontrol requeue ARRAY_TASK requeues that task alone
# Source: github Lightning-AI/pytorch-lightning#15022, #15040
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -a 1-2 --requeue -o /dev/null --wrap 'sleep 1000')
await 30 "R R" words squeue -h -r -j "$id" -o %t
scontrol requeue "${id}_2" || wrong "exit $?"
await 20 1 shown job "${id}_2" Restarts
sleep 2
[ "$(squeue -h -r -j "${id}_1" -o '%t')" = R ] || wrong "task 1 is $(squeue -h -r -j "${id}_1" -o %t)"
r1=$(scontrol -o show job "${id}_1" | grep -o 'Restarts=[0-9]*') r2=$(scontrol -o show job "${id}_2" | grep -o 'Restarts=[0-9]*')
[ "$r1 $r2" = "Restarts=0 Restarts=1" ] || wrong "task 1 $r1, task 2 $r2"
