#!/bin/bash
# aftercorr: task i of the second array starts when task i of the first has succeeded.
# sbatch(1) --dependency=aftercorr.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice --array=1-3 --wrap 'until [ -e '"$WORK"'/go$SLURM_ARRAY_TASK_ID ]; do sleep 0.2; done; [ $SLURM_ARRAY_TASK_ID != 3 ]')
b=$(new_job alice --array=1-3 -d aftercorr:"$a" -o /dev/null --wrap 'touch '"$WORK"'/ran$SLURM_ARRAY_TASK_ID')
eventually 15 eval '[ "$(squeue -h -t R -j '"$a"' -o %i | wc -l)" = 3 ]' || fail "three running" "$(squeue -h -o '%i=%t' | xargs)"
touch go2
eventually 20 [ -e ran2 ] || fail "task 2 to run" "$(squeue -h -o '%i=%t,%r' | xargs)"
expect "ran2" "$(ls -d ran* | xargs)" "the others wait"
touch go1 go3
eventually 20 [ -e ran1 ] || fail "task 1 to run" "$(squeue -h -o '%i=%t,%r' | xargs)"
eventually 15 eval 'squeue -h -j '"$b"' -o %r | grep -q DependencyNeverSatisfied' || fail "task 3 never" "$(squeue -h -o '%i=%t,%r' | xargs)"
