#!/bin/bash
# A binding to processors that the step does not have fails its launch. The binding of an outer step is not inherited.
# srun(1) --cpu-bind. Texts and exit code are those of Slurm 22.05.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

run srun -w n1 --cpu-bind=map_cpu:3 true
expect "192 srun: error: CPU binding outside of job step allocation, allocated CPUs are: 0x01.
srun: error: Task launch for StepId=1.0 failed on node n1: Unable to satisfy cpu bind request
srun: error: Application launch failed: Unable to satisfy cpu bind request
srun: Job step aborted" "$RC $(tail -4 <<<"$ERR")"
expect_part "srun: error: Entire node must be allocated for rank" "$(srun --cpu-bind=rank true 2>&1)"
expect_part 'srun: error: unrecognized --cpu-bind argument "foo"' "$(srun --cpu-bind=foo true 2>&1)"
must srun -w n2 sbatch -W -w n2 --wrap 'srun true'
