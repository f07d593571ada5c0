#!/bin/bash
# In a job, srun needs no variable of Slurm but SLURM_JOB_ID.
# Source: snakemake-executor-plugin-slurm-jobstep removes the others, also SLURM_CONF
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job alice -o out --wrap 'unset $(env | grep -o "^SLURM_[A-Z_]*" | grep -vx SLURM_JOB_ID)
  srun -n1 --cpu-bind=q printenv SLURM_JOB_ID SLURM_STEP_ID')
await_end "$id"
expect "$id / 0" "$(one_line <out)"
