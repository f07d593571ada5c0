#!/bin/bash
# %N keeps at most N tasks running, the others wait for JobArrayTaskLimit; ArrayTaskThrottle changes it.
# job_array.html; scontrol(1) ArrayTaskThrottle.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

run() { [ "$(squeue -h -t R -j "$j" -o %i | wc -l)" = "$1" ]; }
j=$(new_job alice --array=0-3%1 --wrap 'sleep 60')
eventually 15 run 1 || fail "1 running" "$(squeue -h -j "$j" -o '%i %t' | xargs)"
eventually 10 eval 'squeue -h -t PD -j '"$j"' -o %r | grep -qx JobArrayTaskLimit' || fail JobArrayTaskLimit "$(squeue -h -t PD -j "$j" -o %r)"
run 1 || fail "1 running" "$(squeue -h -j "$j" -o '%i %t' | xargs)"
for tasks in 3 '[2-3]'; do
  expect_part "only allowed on ArrayJobId" "$(scontrol update jobid="${j}_$tasks" arraytaskthrottle=3 2>&1)" "a limit for tasks $tasks"
done
scontrol update jobid="$j" arraytaskthrottle=3
eventually 15 run 3 || fail "3 running" "$(squeue -h -j "$j" -o '%i %t' | xargs)"
expect "ArrayTaskThrottle=3" "$(scontrol show job "${j}_0" | grep -o 'ArrayTaskThrottle=[0-9]*')"
