#!/bin/bash
# A task learns its binding from SLURM_CPU_BIND (all), _VERBOSE, _TYPE and _LIST; the list has the masks of all tasks of
# its node.
# srun(1) OUTPUT ENVIRONMENT VARIABLES: SLURM_CPU_BIND*.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

v='echo "$SLURM_PROCID $SLURM_CPU_BIND $SLURM_CPU_BIND_VERBOSE $SLURM_CPU_BIND_TYPE $SLURM_CPU_BIND_LIST"'
expect "0 quiet,mask_cpu:0x01,0x10 quiet mask_cpu: 0x01,0x10~1 quiet,mask_cpu:0x01,0x10 quiet mask_cpu: 0x01,0x10~" "$(srun -w n1 -n2 bash -c "$v" | sort | tr '\n' '~')"
eventually 15 is_idle
expect "0 verbose,mask_cpu:0x01 verbose mask_cpu: 0x01" "$(srun -w n1 -n1 --cpu-bind=verbose bash -c "$v" 2>/dev/null)" "verbose"
