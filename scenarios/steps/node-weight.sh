#!/bin/bash
# Of nodes that fit, those with the lowest weight are taken first; an operator can change it.
# slurm.conf(5) Weight; scontrol(1) update node Weight.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect n1 "$(as alice srun -Q printenv SLURM_JOB_NODELIST)" "equal weights: the first"
scontrol update nodename=n1,n2 weight=50
eventually 15 is_idle
expect n3 "$(as alice srun -Q printenv SLURM_JOB_NODELIST)" "n1 and n2 heavier"
expect "50" "$(sinfo -h -p debug -n n1 -o %w)"
eventually 15 is_idle
expect "n[1,3-4]" "$(as alice srun -Q -N3 printenv SLURM_JOB_NODELIST | uniq)" "three nodes"
