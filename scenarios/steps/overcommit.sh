#!/bin/bash
# More tasks than processors are refused, unless -O: then they share them.
# srun(1) --overcommit.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

salloc -Q -N1 -n2 bash -c 'srun -n5 true; echo rc=$?; srun -O -n5 bash -c "echo \$SLURM_PROCID" | sort | xargs; srun -O -n5 printenv SLURM_OVERCOMMIT | uniq' >out 2>&1
expect "rc=1" "$(grep rc= out)" "without -O"
expect "srun: error: Unable to create step for job N: More processors requested than permitted" "$(grep Unable out | sed 's/job [0-9]*/job N/')" "its text"
expect "0 1 2 3 4" "$(sed -n '/rc=1/{n;p}' out)" "with -O"
