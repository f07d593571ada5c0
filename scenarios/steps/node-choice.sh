#!/bin/bash
# --contiguous wants neighbours; --spread-job spreads over many nodes, --use-min-nodes packs on few.
# sbatch(1) --contiguous, --spread-job, --use-min-nodes.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

n() {
  eventually 15 is_idle
  as alice srun -Q "$@" printenv SLURM_JOB_NODELIST 2>&1 | sort -u
}
expect "n[1-4]" "$(n --spread-job -n4 -N1-4)" "--spread-job"
expect "n1" "$(n --use-min-nodes -n4 -N1-4)" "--use-min-nodes"
a=$(new_job alice -w n2 --exclusive --wrap 'sleep 60')
await_state "$a" RUNNING
m() { as alice srun -Q "$@" printenv SLURM_JOB_NODELIST 2>&1 | sort -u; }
expect "n[3-4]" "$(m --contiguous -N2)" "--contiguous, n2 taken"
b=$(new_job alice --contiguous -N3 --wrap 'sleep 60')
await_reason "$b" Resources
