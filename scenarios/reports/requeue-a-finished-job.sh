#!/bin/bash
# scontrol requeue takes a failed or finished batch job back into the queue, also one task of an array
# Source: github ROCm/spur#629, facebookincubator/submitit#1618; man scontrol: 'a running, suspended or finished batch
# job'
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --open-mode=append -o out --wrap "echo run; [ -e $WORK/ready ]")
eventually 30 is_state "$id" FAILED || wrong "did not fail"
touch ready
scontrol requeue "$id" || wrong "a failed job: exit $?"
[ "$(shown job "$id" Restarts)" = 1 ] || wrong "Restarts=$(shown job "$id" Restarts)"
case $(shown job "$id" JobState) in PENDING | RUNNING | COMPLETING | COMPLETED) ;; *) wrong "it is $(shown job "$id" JobState)" ;; esac
a=$(new_job root -a 1-2 -o /dev/null --wrap 'exit $((SLURM_ARRAY_TASK_ID - 1))')
none() { [ -z "$(squeue -h -j "$a")" ]; }
eventually 30 none || wrong "did not end"
scontrol requeue "${a}_2" || wrong "a failed task: exit $?"
[ "$(squeue -h -r -t all -j "${a}_1" -o %t)" = CD ] || wrong "the other task changed, too"
