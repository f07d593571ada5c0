#!/bin/bash
# MpiDefault=pmix serves Open MPI without an option, and only a single task runs without its server. A rank that dies ends the step.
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

run srun -Q -N2 true
expect "0 " "$RC $ERR" "no warning with a good library"
finding() { muster doctor | grep -o 'MpiDefault: .*'; }
expect "" "$(finding)" "no finding with a good library"

# The doctor names a library that is too old. A changed configuration makes the nodes probe it at once.
library=$(ldconfig -p | awk '$1 == "libpmix.so.2" { print $NF; exit }')
echo 'const char *PMIx_Get_version(void) { return "3.2.3"; }' >old.c
must cc -shared -fPIC -o old.so old.c
mount --bind old.so "$library"
sed -i 's/^MpiDefault=.*/MpiDefault=pmix_v3/' "$SLURM_CONF"
must scontrol reconfigure
too_old="libpmix.so.2 is PMIx 3.2.3, and Muster needs PMIx 4 or newer"
await 60 "MpiDefault: $too_old*" finding
expect 0 "$(grep -c libpmix "/proc/$(<"$DIR/run/n1.self.pid")/maps")" "the library in the daemon"
run srun -Q -N2 echo alone
expect_match "1 .*mpi/pmix: $too_old.*--mpi=none.*" "$RC$OUT $ERR" "several tasks with a library that is too old"

mount --bind /dev/null "$library"
run srun -Q -N1 -n2 echo alone
expect_match "1 .*mpi/pmix: cannot load libpmix.so.2.*--mpi=none.*" "$RC$OUT $ERR" "several tasks without libpmix"
run srun -Q -n1 echo alone : -n1 echo alone
expect_match "1 .*--mpi=none.*" "$RC$OUT $ERR" "two components of one task"
expect "plain plain" "$(ranks srun -Q -N2 --mpi=none echo plain)" "the advice"
run srun -Q echo plain
expect "0 plain " "$RC $OUT $ERR" "a single task"
run srun --mpi=pmix_v3 true
expect_match "1 .*mpi/pmix: cannot load libpmix.so.2.*" "$RC $ERR"
sed -i 's/^MpiDefault=.*/MpiDefault=lam/' "$SLURM_CONF"
expect plain "$(ranks srun -Q echo plain)" "a single task with an unknown default"
run srun -Q -n2 echo alone
expect_match "1 .*mpi/lam: this type is not supported.*--mpi=none.*" "$RC$OUT $ERR" "several tasks with an unknown default"
