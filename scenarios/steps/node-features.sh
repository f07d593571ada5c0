#!/bin/bash
# An operator changes the features of a node at run time; jobs are held to the active ones, which must be among the
# available.
# scontrol(1) AvailableFeatures, ActiveFeatures.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

f=new$RANDOM
as alice srun -Q -C "$f" true 2>err
expect "srun: error: Unable to allocate resources: Invalid feature specification" "$(cat err)" "before"
scontrol update nodename=n4 availablefeatures=slow,amd,r2,$f activefeatures=slow,$f
expect "slow,amd,r2,$f slow,$f" "$(sinfo -h -p debug -n n4 -o '%f %b')"
expect n4 "$(as alice srun -Q -C "$f" printenv SLURM_JOB_NODELIST)" "after"
as alice srun -Q -C 'amd&r2' true 2>err
expect "srun: error: Unable to allocate resources: Requested node configuration is not available" "$(cat err)" "available and not active"
expect "slurm_update error: Active features not subset of available features" "$(scontrol update nodename=n4 activefeatures=bogus 2>&1)"
