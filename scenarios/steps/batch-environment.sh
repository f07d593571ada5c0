#!/bin/bash
# The batch script of -N2 -n4 -c2 --ntasks-per-node=2: these variables with these values, and those of options not given
# absent.
# sbatch(1) OUTPUT ENVIRONMENT VARIABLES.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

export SLURM_SUBMIT_HOST=
j=$(new_job alice -N2 -n4 -c2 --ntasks-per-node=2 --mem-per-cpu=50 -J nam -o out --wrap 'env | grep ^SLURM | sort')
await_end "$j"
cat >expected <<X
SLURMD_NODENAME=n1
SLURM_CLUSTER_NAME=$(conf ClusterName)
SLURM_CPUS_ON_NODE=4
SLURM_CPUS_PER_TASK=2
SLURM_GTIDS=0
SLURM_JOBID=$j
SLURM_JOB_CPUS_PER_NODE=4(x2)
SLURM_JOB_GID=$(id -g alice)
SLURM_JOB_ID=$j
SLURM_JOB_NAME=nam
SLURM_JOB_NODELIST=n[1-2]
SLURM_JOB_NUM_NODES=2
SLURM_JOB_PARTITION=debug
SLURM_JOB_UID=$(id -u alice)
SLURM_JOB_USER=alice
SLURM_LOCALID=0
SLURM_MEM_PER_CPU=50
SLURM_NNODES=2
SLURM_NODEID=0
SLURM_NODELIST=n[1-2]
SLURM_NPROCS=4
SLURM_NTASKS=4
SLURM_NTASKS_PER_NODE=2
SLURM_PRIO_PROCESS=$(nice)
SLURM_PROCID=0
SLURM_STEP_ID=-5
SLURM_SUBMIT_DIR=$WORK
SLURM_SUBMIT_HOST=$(hostname -s)
SLURM_TASKS_PER_NODE=2(x2)
X
expect "" "$(grep -vxFf out expected | tr '\n' ' ')" "all of these; missing or different ones are named"
expect "" "$(grep -E '^SLURM_(GPUS|ARRAY|HET|STEP_[^I]|MEM_PER_NODE|MEM_PER_GPU|HINT|RESTART|OVERCOMMIT|DISTRIBUTION|CPU_BIND|DIST_PLANESIZE|JOB_DEPENDENCY|JOB_RESERVATION|EXPORT_ENV|NTASKS_PER_SOCKET|NTASKS_PER_CORE|THREADS_PER_CORE)' out | xargs)" "none of these"
j=$(new_job alice -o out2 --wrap 'env | grep ^SLURM | sort')
await_end "$j"
expect "" "$(grep -E '^SLURM_(NTASKS|NPROCS|CPUS_PER_TASK|NTASKS_PER_NODE|MEM_PER_CPU)=' out2 | grep -v MEM_PER_CPU | xargs)" "options not given"
expect "SLURM_CPUS_ON_NODE=1 SLURM_JOB_CPUS_PER_NODE=1 SLURM_JOB_NAME=wrap SLURM_TASKS_PER_NODE=1" "$(grep -E '^SLURM_(CPUS_ON_NODE|JOB_CPUS_PER_NODE|JOB_NAME|TASKS_PER_NODE)=' out2 | xargs)" "the smallest job"
