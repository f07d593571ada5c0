#!/bin/bash
# Options and variables of srun for the start of a step, and the lines of -v that wrappers read.
# srun(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

SLURM_DEBUG=1 must srun -w n1 -n2 -t2 true
for line in "defined options" "time                : 00:02:00" "jobid 1: nodes(1):\`n1', cpu counts: 2(x1)" \
  "launching StepId=1.0 on host n1, 2 tasks: [0-1]" "Node n1, 2 tasks started"; do expect_part "srun: $line" "$ERR"; done
expect_part "sbatch: hold                : set" "$(SBATCH_DEBUG=1 sbatch -H --wrap true 2>&1)"
expect_match ".*slurmstepd-n1: task 0 \([0-9]+\) exited with exit code 0.*" "$(srun -w n1 --slurmd-debug=info true 2>&1)"
expect "2 4 1" "$(salloc -Q -N2 -n4 srun -E -N1 -n1 printenv SLURM_NNODES SLURM_NTASKS SLURM_STEP_NUM_TASKS | xargs)" -E
expect inner "$(salloc -Q srun --external-launcher srun -I echo inner)" "a launcher takes no resources"
expect 0123 "$(SLURM_UMASK=0123 srun -Q sh -c umask)"
expect "srun: fatal: Can not execute nosuch" "$(SLURM_TEST_EXEC=1 srun nosuch 2>&1)"
expect "" "$(sbatch -Q --test-only --wrap true 2>&1 && srun -Q --test-only true 2>&1)" "a quiet --test-only"
run srun -I --hold true
expect "1 srun: error: Unable to allocate resources: Job dependency problem" "$RC $ERR"
run srun -Q -J early --prolog=/bin/false --epilog=/bin/echo echo task
expect "1 echo task srun: error: srun prolog failed rc = 1. Aborting step." "$RC $OUT $ERR"
expect_part "ExitCode=1:0" "$(scontrol show job "$(squeue -h -t all -n early -o %i)" | grep -w ExitCode)" "after a failed prolog"
expect "srun: error: Only allocated 2 nodes asked for 3" "$(salloc -Q -N2 srun -N3 true 2>&1)"
expect_part "warning: can't run 1 processes on 2 nodes" "$(srun -Q -N2 -n1 true 2>&1)" "also with --quiet"
expect "bob alice" "$(srun -Q --uid=bob --gid=alice sh -c 'id -un; id -gn' | xargs)"
expect "sbatch: error: --gid only permitted by root user" "$(as alice sbatch --gid=bob --wrap true 2>&1)"
printf '#!/bin/sh\necho $SLURM_SCRIPT_CONTEXT >>contexts\n' >hook
chmod +x hook
must srun --task-prolog="$WORK/hook" --task-epilog="$WORK/hook" true
expect "prolog_task epilog_task" "$(xargs <contexts)"
