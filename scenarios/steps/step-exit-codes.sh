#!/bin/bash
# srun ends with the highest exit code of its tasks, and says which task ended how; a task ended by signal N gives
# 128+N.
# srun(1) RETURN VALUE; job_exit_code.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

srun -w n1 -n3 bash -c 'exit $((SLURM_PROCID * 3))' 2>err
expect 6 $? "exits 0, 3, 6"
expect "srun: error: n1: task 1: Exited with exit code 3~srun: error: n1: task 2: Exited with exit code 6~" "$(grep Exited err | sort | tr '\n' '~')"
srun -w n1 -n2 bash -c 'kill -9 $$' 2>err
expect 137 $? "signal 9"
expect_part "Killed" "$(cat err)"
srun -w n1 bash -c 'kill -15 $$' 2>err
expect 143 $? "signal 15"
expect_part "srun: error: n1: task 0: Terminated" "$(cat err)"
srun -w n1 /nonexist 2>err
expect 2 $? "no such program"
expect_part "error: execve(): /nonexist: No such file or directory" "$(cat err)"
srun -w n1 /etc/passwd 2>err
expect 13 $? "not a program"
expect_part "error: execve(): /etc/passwd: Permission denied" "$(cat err)"
