#!/bin/bash
# The shell of salloc runs where salloc was called, with the job's variables but none of a task; srun in it uses the
# whole job.
# salloc(1) OUTPUT ENVIRONMENT VARIABLES.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

as alice salloc -Q -N2 -n3 bash -c 'env | grep ^SLURM >e; srun bash -c "echo \$SLURM_PROCID" | sort | xargs >r; pwd >>r'
got() { grep -E "^($1)=" e | sort | tr '\n' ' '; }
expect "SLURM_JOB_CPUS_PER_NODE=2,1 SLURM_JOB_NAME=interactive SLURM_JOB_NODELIST=n[1-2] SLURM_JOB_NUM_NODES=2 SLURM_JOB_PARTITION=debug SLURM_NNODES=2 SLURM_NPROCS=3 SLURM_NTASKS=3 SLURM_SUBMIT_DIR=$WORK SLURM_TASKS_PER_NODE=2,1 " \
  "$(got 'SLURM_JOB_CPUS_PER_NODE|SLURM_JOB_NAME|SLURM_JOB_NODELIST|SLURM_JOB_NUM_NODES|SLURM_JOB_PARTITION|SLURM_NNODES|SLURM_NPROCS|SLURM_NTASKS|SLURM_SUBMIT_DIR|SLURM_TASKS_PER_NODE')"
expect "" "$(got 'SLURM_PROCID|SLURMD_NODENAME|SLURM_LOCALID|SLURM_STEP_ID|SLURM_CPUS_ON_NODE')" "none of a task's"
expect "0 1 2~$WORK~" "$(tr '\n' '~' <r)"
