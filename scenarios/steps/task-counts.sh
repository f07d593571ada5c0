#!/bin/bash
# Without -n, tasks follow from nodes, CPUs and -B. Each node has a task. Threads that a job leaves idle do not count.
# srun(1), sbatch(1) --ntasks, --nodes, --cpus-per-task, --extra-node-info, --mincpus, --hint. Seen on Slurm 22.05.8.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

job() {
  eventually 15 is_idle
  salloc -Q "$@" bash -c 'echo $SLURM_TASKS_PER_NODE $SLURM_JOB_CPUS_PER_NODE' 2>&1
}
expect "0:n1:0 1:n2:0" "$(layout -N4 -n2)"
expect_part "can't run 2 processes on 4 nodes, setting nnodes to 2" "$(cat .err)"
expect "0:n1:0 1:n1:1" "$(layout --exclusive -c3)"
expect "0:n1:0 1:n2:0 2:n3:0" "$(layout -N1-3)"
expect 8 "$(srun -Q --exclusive printenv SLURM_CPUS_ON_NODE)"
expect 1 "$(srun -Q --exclusive -n1 printenv SLURM_CPUS_ON_NODE)" "with a number of tasks, as in Slurm 26.05"
expect "4 / 4" "$(salloc -Q -n4 -p smt srun -n2 --exact --threads-per-core=1 printenv SLURM_CPUS_ON_NODE | one_line)"
expect 10 "$(salloc -Q -n10 -O -N1 --mem-per-cpu=100 srun echo | wc -l)"
expect "1 1" "$(job -N1-3 -n1)"
expect "8 8" "$(job -B 2:4)"
expect "3 3" "$(job --mincpus=3)"
expect "4 4" "$(job -p smt --exclusive --hint=nomultithread --mem-per-cpu=1000)"
expect_part "Socket, core and/or thread specification can not be satisfied" "$(job -B 2:5)"
expect "2 9" "$(squeue -h -o '%D %C' -j "$(new_job alice -H -n9 --wrap true)")"
