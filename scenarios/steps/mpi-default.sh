#!/bin/bash
# MpiDefault=pmix serves Open MPI without an option, and never breaks a plain step. A rank that dies ends the step.
# slurm.conf(5) MpiDefault.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps MpiDefault=pmix

need mpicc.openmpi
must mpicc.openmpi -o ring "$SCENARIOS/steps/mpi.c"
mpicc.openmpi -o dies "$SCENARIOS/steps/mpi-dies.c"
mkdir -m 1777 pmix
export OMPI_MCA_btl=self,tcp OMPI_MCA_btl_tcp_if_include=lo OMPI_MCA_pml=ob1 SLURM_PMIX_TMPDIR=$WORK/pmix
all="0/4 sum 6 1/4 sum 6 2/4 sum 6 3/4 sum 6"
ranks() { as alice timeout 100 "$@" | sort | xargs; }

# A fence without data. With pmix_base_async_modex, Open MPI itself has a race (its pull request 14321).
on_demand=(OMPI_MCA_pmix_base_collect_data=0)
expect "$all" "$(ranks env "${on_demand[@]}" srun -Q -N2 --ntasks-per-node=2 -m cyclic ./ring)" "direct modex"
run as alice timeout 100 srun -N2 ./dies
expect_match "137 .*task 1 called MPI_Abort.*" "$RC $ERR"
run as alice timeout 100 srun -N1 -n2 ./dies silently
expect_match "137 .*task 1 exited without calling MPI_Finalize.*" "$RC $ERR"
expect "" "$(ls pmix)" "files of the servers"

mount --bind /dev/null "$(ldconfig -p | awk '$1 == "libpmix.so.2" { print $NF; exit }')"
expect "plain plain" "$(ranks srun -Q -N2 echo plain)" "without libpmix"
run srun --mpi=pmix_v3 true
expect_match "1 .*mpi/pmix: cannot load libpmix.so.2.*" "$RC $ERR"
sed -i 's/^MpiDefault=.*/MpiDefault=lam/' "$SLURM_CONF"
expect plain "$(ranks srun -Q echo plain)" "an unknown default"
