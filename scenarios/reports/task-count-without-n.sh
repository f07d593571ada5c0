#!/bin/bash
# srun without -n: one task for a job of one task; with -c alone on a whole node, as many as fit
# Source: github huggingface/datatrove#296, TUM-DAML/seml#177
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cpus=$(sinfo -h -N -o %c | head -1)
a=$(new_job root -o a --wrap 'srun echo task')
b=$(new_job root -c2 -o b --wrap 'srun echo task')
c=$(new_job root -n1 -c2 --exclusive -o c --wrap 'srun echo task')
for i in $a $b $c; do eventually 50 is_over "$i" || wrong "$i did not end"; done
[ "$(grep -c task a) $(grep -c task b) $(grep -c task c)" = "1 1 1" ] || wrong "plain $(grep -c task a), -c2 $(grep -c task b), -n1 -c2 --exclusive $(grep -c task c)"
