#!/bin/bash
# `srun OPTIONS A : OPTIONS B` without a job makes a het job of its own.
# heterogeneous_jobs.html; srun(1) ":".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0 n1 a~1 n1 a~2 n2 b~" "$(as alice srun -Q -n2 -w n1 bash -c 'echo $SLURM_PROCID $SLURMD_NODENAME a' : -n1 -w n2 bash -c 'echo $SLURM_PROCID $SLURMD_NODENAME b' | sort | tr '\n' '~')"
eventually 15 is_idle
expect "2 n1 n2" "$(as alice salloc -Q -w n1 -n1 : -w n2 -n1 bash -c 'echo $SLURM_HET_SIZE $SLURM_JOB_NODELIST_HET_GROUP_0 $SLURM_JOB_NODELIST_HET_GROUP_1')" "salloc"
run as alice salloc -w n1 : -w n2,n3 printenv SLURM_NODELIST_HET_GROUP_1 SLURM_NNODES_HET_GROUP_1
expect "n[2-3] 2: n1 n[2-3]" "$(xargs <<<"$OUT"): $(sed -n 's/salloc: Nodes \(.*\) are ready for job/\1/p' <<<"$ERR" | xargs)" "older names"
