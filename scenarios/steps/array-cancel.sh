#!/bin/bash
# scancel N ends all tasks, N_i one, N_[a-b,c] some; scontrol hold and release take the same names.
# job_array.html "Scancel Command Use", "Scontrol Command Use".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --hold --array=1-9 --wrap 'sleep 60')
scancel "${j}_3"
expect "${j}_[1-2,4-9]" "$(squeue -h -j "$j" -o %i)" "N_3"
scancel "${j}_[1-2,8]"
expect "${j}_[4-7,9]" "$(squeue -h -j "$j" -o %i)" "N_[1-2,8]"
scontrol release "${j}_[4,5]"
up() { [ "$(squeue -h -r -t R -j "$j" -o %i | sort | xargs)" = "$1" ]; }
eventually 15 up "${j}_4 ${j}_5" || fail "tasks 4 and 5 running" "$(squeue -h -r -j "$j" -o '%i=%t' | xargs)"
scancel "${j}_4"
eventually 15 up "${j}_5" || fail "task 5 running" "$(squeue -h -r -j "$j" -o '%i=%t' | xargs)"
scancel "$j"
eventually 15 eval '[ -z "$(squeue -h -j '"$j"' 2>/dev/null)" ]' || fail "none" "$(squeue -h -j "$j" -o '%i=%t' | xargs)"
expect "CANCELLED" "$(scontrol show job "${j}_5" | sed -n 's/.*JobState=\([A-Z]*\).*/\1/p')"
