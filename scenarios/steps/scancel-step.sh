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
