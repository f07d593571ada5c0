#!/bin/bash
# srun --jobid=ID --overlap runs beside the job's own step at once, and not without --overlap
# Source: github Lumi-supercomputer/lumi-userguide#223, rcgsheffield/sheffield_hpc#1945, ROCm/spur#482
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -n1 -o /dev/null --wrap 'srun sleep 50')
step() { squeue -h -s -j "$id" -o %i | grep -q '\.0$'; }
eventually 30 step || wrong "no step"
out=$(timeout 15 srun --jobid="$id" --overlap -n1 sh -c 'echo $SLURM_JOB_ID' 2>&1)
rc=$?
[ "$rc $out" = "0 $id" ] || wrong "exit $rc: $out"
out=$(timeout 4 srun --jobid="$id" -n1 echo hi 2>&1)
[ $? = 124 ] || wrong "without --overlap it did not wait: $out"
