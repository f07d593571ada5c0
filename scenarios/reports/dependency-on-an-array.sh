#!/bin/bash
# afterok, afternotok and afterany on an array wait for all of its tasks and judge them together
# Source: github ROCm/spur#259, #271; hpc-unibe-ch.github.io (dependencies)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

good=$(new_job root -H -a 0-2 -o /dev/null --wrap 'sleep 1')
bad=$(new_job root -a 0-2 -o /dev/null --wrap 'sleep 1; exit $((SLURM_ARRAY_TASK_ID == 1))')
g1=$(new_job root -d afterok:$good -o /dev/null --wrap true)
b1=$(new_job root -d afterok:$bad -o /dev/null --wrap true)
b2=$(new_job root -d afternotok:$bad -o /dev/null --wrap true)
b3=$(new_job root -d afterany:$bad -o /dev/null --wrap true)
[ "$(squeue -h -j "$g1" -o '%r')" = Dependency ] || wrong "reason $(squeue -h -j "$g1" -o '%r')"
scontrol release "$good"
for i in $g1 $b2 $b3; do eventually 45 is_state "$i" COMPLETED || wrong "$i ($g1 afterok of good, $b2 afternotok, $b3 afterany): $(squeue -h -t all -j "$i" -o '%T %r %E')"; done
never() { [ "$(squeue -h -j "$b1" -o '%T %r')" = "PENDING DependencyNeverSatisfied" ]; }
eventually 10 never || wrong "afterok of an array with a failed task: $(squeue -h -t all -j "$b1" -o '%T %r')"
