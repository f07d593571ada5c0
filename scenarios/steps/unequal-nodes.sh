#!/bin/bash
# Tasks share a core or a CPU only when all nodes of their step are full. The counts are those of Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
start_site sweep-smt

tasks() { "$@" --cpu-bind=none printenv SLURM_STEP_TASKS_PER_NODE | sort -u; }
expect 4,2 "$(tasks srun -Q -n6 --ntasks-per-core=1)" "--ntasks-per-core"
expect 4,1 "$(tasks salloc -Q -n5 --ntasks-per-core=1 srun)" "--ntasks-per-core of the job"
expect 6,2 "$(tasks salloc -Q -N2 -n9 srun -O -n8)" "--overcommit with enough CPUs"
expect 13,7 "$(tasks salloc -Q -N2 -n9 srun -O -n20)" "--overcommit"

must sbatch --parsable -N5 --wrap true
await 15 '*number of nodes (it allows 1 to 4)*' muster why "$OUT"
