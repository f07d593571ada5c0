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

# mpi.conf(5).
must as alice mkdir base
write_for_node mpi.conf 'PMIxEnv=A=1;B=x,y' "PMIxCliTmpDirBase=$WORK/base" PMIxTimeout=1
await 15 "1?x,y?$WORK/base/spmix_appdir_*" as alice srun -Q --mpi=pmix -w n1 printenv A B PMIX_SERVER_TMPDIR
expect "" "$(as alice srun -Q --mpi=pmi2 -w n1 printenv A 2>/dev/null)" "a step without PMIx"
expect 1 "$(conf PMIxTimeout)"
cc -o fence -x c - -lpmix <<'C' || exit 1
int PMIx_Init(void *, void *, long), PMIx_Fence(void *, long, void *, long), PMIx_Finalize(void *, long);
int main(void) { char own[512]; PMIx_Init(own, 0, 0); int status = PMIx_Fence(0, 0, 0, 0); PMIx_Finalize(0, 0); return -status; }
C
run as alice timeout 60 srun -Q --mpi=pmix -w 'n[1-2]' \
  sh -c '[ $SLURM_PROCID = 1 ] || { ./fence; echo $? >fenced; }; until [ -e fenced ]; do sleep 0.2; done'
expect 24 "$(cat fenced)" "PMIX_ERR_TIMEOUT for a fence that only one task enters"
