#!/bin/bash
# A program of Open MPI runs on two nodes, under srun and under mpirun, without any setting of Open MPI.
. "$(dirname "$0")/lib/test.sh"
configure
mpicc.openmpi -o "$HOSTS/home/alice/sum" "$ROOT/scenarios/steps/mpi.c" || wrong "mpi.c does not compile"

for launcher in 'srun --mpi=pmix' mpirun; do
  submit -N2 --ntasks-per-node=2 -c2 --mem=400 --wrap "$launcher ./sum"
  expect_end COMPLETED
  expect '0/4 sum 6 1/4 sum 6 2/4 sum 6 3/4 sum 6' "$(output | words sort)" "$launcher"
done
