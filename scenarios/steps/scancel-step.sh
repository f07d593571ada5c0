#!/bin/bash
# scancel J.0 ends that step only; the script sees its exit code and goes on.
# scancel(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -o out --wrap 'srun -Q sleep 60 2>/dev/null; echo "rc=$?"; srun -Q echo next')
await_state "$j" RUNNING
eventually 10 eval 'squeue -h -s -j '"$j"' -o %i | grep -qx '"$j.0" || fail "$j.0 in squeue -s" "$(squeue -h -s -o %i | xargs)"
as alice scancel "$j.0"
await_end "$j"
expect "rc=137~next~" "$(tr '\n' '~' <out)"
expect COMPLETED "$(job_state "$j")"
run scontrol wait_job "$j"
expect "1 scontrol: Job $j no longer running" "$RC $ERR"

# A step that has ended is like one that never was: a signal for it is no error, and a cancel is one.
submit alice -D "$WORK" --wrap 'srun true; touch ended; exec sleep 1000'
eventually 15 test -e ended || fail "the end of the step" "$(job_state "$JOB")"
await 15 "$JOB.batch" squeue -h -s -j "$JOB" -o %i
for step in 0 7; do
  run scancel -s USR2 "$JOB.$step"
  expect "0 " "$RC $ERR" "a signal for step $step"
  run scancel "$JOB.$step"
  expect "225 scancel: error: Kill job error on job step id $JOB: Invalid job id specified" "$RC $ERR"
  run sbcast -j "$JOB.$step" /bin/true copy
  expect "255 sbcast: error: Slurm job $JOB.$step lookup error: Invalid job id specified" "$RC $ERR"
done
submit alice --hold
must scancel "$JOB.0"
expect PENDING "$(job_state "$JOB")" "a job that has no steps yet"
run sbcast -j 999 /bin/true copy
expect "1 sbcast: error: Failed to load JobId=999: 'Invalid job id specified'" "$RC $ERR"
