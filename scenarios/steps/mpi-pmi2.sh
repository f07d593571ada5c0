#!/bin/bash
# Programs of MPICH (PMI-1) and of libpmi2 start under srun --mpi=pmi2, and under mpiexec in a job.
# mpi_guide.html; srun(1) --mpi.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need mpicc.mpich
must mpicc.mpich -o ring "$SCENARIOS/steps/mpi.c"
mpicc.mpich -o dies "$SCENARIOS/steps/mpi-dies.c"
gcc -o pmi2 "$SCENARIOS/steps/mpi-pmi2.c" -lpmi2
all="0/4 sum 6 1/4 sum 6 2/4 sum 6 3/4 sum 6"
ranks() { as alice timeout 100 "$@" | sort | xargs; }

expect "$all" "$(ranks srun -Q --mpi=pmi2 -N2 -n4 ./ring </dev/zero)" "input that nobody reads holds nothing up"
expect "0/2 from1 (vector,(0,2,1)) 1/2 from0 (vector,(0,2,1))" "$(ranks srun -Q --mpi=pmi2 -N2 ./pmi2)" "PMI-2"
expect "$all" "$(ranks salloc -Q -N2 --ntasks-per-node=2 mpiexec.hydra -localhost 127.0.0.1 ./ring)" mpiexec
run as alice timeout 100 srun --mpi=pmi2 -N2 ./dies
expect 137 $RC "MPI_Abort ends all tasks"
expect_part "mpi/pmi2: task 1 called MPI_Abort" "$ERR"
