#!/bin/bash
# The tasks of an array that was cancelled by mistake run after scontrol requeue, each once, and within their throttle.
# scontrol(1), requeue
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SchedulerParameters=requeue_delay=0

# shellcheck disable=SC2016 # the job expands it
j=$(new_job alice -a 1-4%1 --wrap '[ -e go ] || exec sleep 1000; mkdir alone && echo $SLURM_ARRAY_TASK_ID >>ran && rmdir alone')
await_state "${j}_1" RUNNING
must scancel "$j"
is_empty() { [ -z "$(squeue -h)" ]; }
until_true 60 "the cancel" is_empty || exit 1
touch go

run scontrol requeue "${j}_3"
expect_match "1 .*name the whole array.*" "$RC $ERR"
expect "" "$(squeue -h)" "after the refusal"

must scontrol requeue "$j"
until_true 60 "the tasks" is_empty || exit 1
expect "1 2 3 4" "$(sort ran | xargs)"
expect "$(seq -f "${j}_%g|COMPLETED" 4)" "$(sacct -nPX -j "$j" -o jobid,state | sort)"
expect "${j}_2|COMPLETED" "$(sacct -nPX -j "${j}_2" -o jobid,state)"
