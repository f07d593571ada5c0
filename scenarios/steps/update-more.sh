#!/bin/bash
# Jobs are also updated by name. EndTime sets the time limit. Steps have a time limit of their own.
# scontrol(1) "SPECIFICATIONS FOR UPDATE COMMAND".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

submit alice -H -J named
must scontrol update jobname=named userid=alice gres=gpu:1 taskspernode=2 contiguous=yes prefer=slow
expect "gres/gpu:1 2 1" "$(queued "$JOB" '%b %C %O')"
expect "scontrol: error: No jobs with name 'named'" "$(scontrol update jobname=named userid=bob nice=1 2>&1)"
expect "Job is not running for job $JOB" "$(scontrol update jobid="$JOB" endtime=now+100 2>&1)"
must scontrol release name=named
await_state "$JOB" RUNNING
expect n3 "$(queued "$JOB" %N)" "Prefer"
end=$(date -d '1 hour' +%FT%T)
must scontrol update jobid="$JOB" endtime="$end"
expect "$end" "$(shown job "$JOB" EndTime)"
expect "Access/permission denied for job $JOB" "$(as alice scontrol update jobid="$JOB" timelimit+=1 2>&1)"
submit alice --wrap 'srun -t 5 sleep 600'
await 15 00:05:00 shown step "$JOB.0" TimeLimit
must as alice scontrol update stepid="$JOB.0" timelimit=+2
expect 00:07:00 "$(shown step "$JOB.0" TimeLimit)"
expect "slurm_update error: Access/permission denied" "$(as bob scontrol update stepid="$JOB" timelimit=1 2>&1)"
