#!/bin/bash
# sacct has every step of a job with more than 1,000: while it runs, after its end, and when it has left the queue.
# sacct(1); MaxStepCount in slurm.conf(5)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain MinJobAge=2

j=$(new_job alice -w n1 --wrap 'seq 1010 | xargs -P4 -I{} srun -Q --overlap true; touch made; until [ -e end ]; do sleep 0.1; done')
steps() { sacct -nP -j "$j" -o jobid,state | grep -v batch | tail -n +2; }
all=$(seq -f "$j.%g|COMPLETED" 0 1009)
has_all() { [ "$(steps)" = "$all" ]; }
has_left() { ! scontrol show job "$j"; }

until_true 240 "the steps" test -e made || exit 1
until_true 60 "all steps of the running job" has_all || exit 1
touch end
until_true 120 "the purge" has_left || exit 1
expect "$all" "$(steps)" "the history"
