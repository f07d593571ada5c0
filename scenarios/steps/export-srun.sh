#!/bin/bash
# srun --export limits what the tasks get: NONE leaves Slurm's own variables only; ALL,X=y adds; a list is exactly that
# list and Slurm's.
# srun(1) --export.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

export AA=1 BB=2
t='echo "$AA|$BB|$CC|$SLURM_PROCID"'
expect "1|2||0" "$(srun -Q bash -c "$t")" "default"
expect "|||0" "$(srun -Q --export=NONE /bin/bash -c "$t")" "NONE"
expect "1||x|0" "$(srun -Q --export=AA,CC=x /bin/bash -c "$t")" "AA,CC=x"
expect "1|2|x|0" "$(srun -Q --export=ALL,CC=x bash -c "$t")" "ALL,CC=x"
