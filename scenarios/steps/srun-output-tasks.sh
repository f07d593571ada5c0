#!/bin/bash
# --output=N keeps the output of task N, none drops it, all is the default; --error alike.
# srun(1) --output, --error: "all", "none", taskid.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

t='echo o$SLURM_PROCID; echo e$SLURM_PROCID >&2'
expect "e1 o1" "$(srun -Q -w n1 -n3 -o 1 bash -c "$t" 2>/dev/null | sort | xargs)" "-o 1: errors go with it"
expect "" "$(srun -Q -w n1 -n3 -o none bash -c "$t" 2>/dev/null | xargs)" "-o none"
expect "o0 o1 o2" "$(srun -Q -w n1 -n3 -o all bash -c "$t" 2>/dev/null | sort | xargs)" "-o all"
expect "e2" "$(srun -Q -w n1 -n3 -e 2 bash -c "$t" 2>&1 >/dev/null | sort | xargs)" "-e 2"
expect "" "$(srun -Q -w n1 -n3 -e none bash -c "$t" 2>&1 >/dev/null | sort | xargs)" "-e none"
