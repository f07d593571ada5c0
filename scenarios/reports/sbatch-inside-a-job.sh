#!/bin/bash
# sbatch inside a job: the new job has its own SLURM_CPUS_PER_TASK, id and task count, and its srun makes a step of the
# new job, not of the old
# Source: github goodfire-ai/spd#955, nebius/soperator#2316, scalableminds/webknossos-libs#1483
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >inner <<'S'
#!/bin/bash
#SBATCH -n 1 -c 3 -o inner.out
echo "id $SLURM_JOB_ID cpus $SLURM_CPUS_PER_TASK tasks $SLURM_NTASKS"
srun -c $SLURM_CPUS_PER_TASK sh -c 'echo "step of $SLURM_JOB_ID"'
echo "rc $?"
S
id=$(new_job root -n2 -c2 -o outer.out --wrap 'srun -n1 -c2 sbatch --parsable inner >inner.id')
eventually 30 is_over "$id" || wrong "the outer job did not end"
in=$(cat inner.id)
[ -n "$in" ] || wrong "nothing was submitted: $(cat outer.out)"
eventually 30 is_over "$in" || wrong "the inner job did not end"
[ "$(cat inner.out)" = "id $in cpus 3 tasks 1
step of $in
rc 0" ] || wrong "$(cat inner.out)"
