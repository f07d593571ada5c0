#!/bin/bash
# Programs of OpenMPI start under srun --mpi=pmix: every rank knows the size, and allreduce adds up over two nodes.
# mpi_guide.html; srun(1) --mpi. Debian's openmpi.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need mpicc.openmpi
srun --mpi=list 2>&1 | grep -q pmix || wrong "the site lacks --mpi=pmix"
cp "$SCENARIOS/steps/mpi.c" . && mpicc.openmpi -o ring mpi.c 2>err || wrong "the site lacks a working mpicc.openmpi"
export OMPI_MCA_btl=self,tcp OMPI_MCA_btl_tcp_if_include=lo OMPI_MCA_pml=ob1 OMPI_MCA_orte_base_help_aggregate=0 PMIX_MCA_gds=hash OMPI_MCA_btl_base_warn_component_unused=0
expect "0/4 sum 6~1/4 sum 6~2/4 sum 6~3/4 sum 6~" "$(as alice srun -Q --mpi=pmix -N2 -n4 -w 'n[1-2]' ./ring 2>err2 | sort | tr '\n' '~')"
eventually 15 is_idle
expect "0/2 sum 1~1/2 sum 1~" "$(as alice srun -Q --mpi=pmix -w n1 -n2 ./ring 2>/dev/null | sort | tr '\n' '~')" "one node"
expect "0/3 sum 3~1/3 sum 3~2/3 sum 3~" "$(as alice srun -Q --mpi=pmix -n1 : -n2 ./ring 2>/dev/null | sort | tr '\n' '~')" "components"
