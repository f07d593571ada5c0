#!/bin/bash
# A step runs in srun's directory, or in -D; a missing one is told and /tmp taken. The umask and the limits of the
# caller hold.
# srun(1) --chdir, SLURM_UMASK, --propagate.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "$WORK" "$(srun -Q -w n1 pwd)" "here"
expect "/usr" "$(srun -Q -w n1 -D /usr pwd)" "-D"
expect "/tmp" "$(srun -Q -w n1 -D /nonexistent pwd 2>err)" "missing"
expect_part "error: couldn't chdir to \`/nonexistent': No such file or directory: going to /tmp instead" "$(cat err)"
expect "0027" "$(
  umask 027
  srun -Q -w n1 bash -c umask
)" umask
expect "777" "$(
  ulimit -S -n 777
  srun -Q -w n1 bash -c 'ulimit -S -n'
)" "ulimit -n"
j=$(new_job alice -D /usr -o "$WORK/o" --wrap pwd)
await_end "$j"
expect /usr "$(cat o)" "sbatch -D"
k=$(new_job alice -D /nonexistent -o "$WORK/p" --wrap pwd)
await_end "$k"
expect "/tmp COMPLETED" "$(grep -v error: p) $(job_state "$k")" "sbatch -D missing"
