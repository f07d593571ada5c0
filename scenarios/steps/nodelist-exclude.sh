#!/bin/bash
# -w: the job has these nodes and more if it needs; -x: none of these. Contradictions and unknown names are refused.
# sbatch(1) --nodelist, --exclude.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

n() {
  eventually 15 is_idle
  as alice srun -Q "$@" printenv SLURM_JOB_NODELIST | sort -u
}
expect "n[2-3]" "$(n -w n2,n3)" "-w n2,n3"
expect "n3" "$(n -x 'n[1-2]')" "-x n[1-2]"
expect_match "n\[(2-3|3-4)\]" "$(n -N2 -w n3 -x n1)" "-N2 -w n3 -x n1"
e() { as alice sbatch "$@" --wrap true 2>&1 | tail -1; }
expect "sbatch: error: Batch job submission failed: Invalid node name specified" "$(e -w n9)" "-w n9"
expect_match "n[12]" "$(n -N1 -w n1,n2)" "-N1 -w n1,n2"
expect "sbatch: error: Batch job submission failed: Requested node configuration is not available" "$(e -x 'n[1-4]')" "-x all"
expect "sbatch: error: Batch job submission failed: Invalid node name specified" "$(e -x n9)" "-x n9"
expect_match "sbatch: error: .*" "$(e -w n1 -x n1)" "-w n1 -x n1"
