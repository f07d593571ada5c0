#!/bin/bash
# -l puts the task's number before each line, right-aligned to the width of the highest; -u sends bytes as they come.
# srun(1) --label, --unbuffered.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0: a~0: b~1: a~1: b~" "$(srun -Q -w n1 -n2 -l bash -c 'echo a; echo b' | sort | tr '\n' '~')" "two tasks"
expect " 0: x~ 9: x~10: x~" "$(srun -Q -N2 -n11 -l bash -c 'case $SLURM_PROCID in 0|9|10) echo x;; esac' | sort -t: -k1,1n | tr '\n' '~')" "eleven"
expect "0: e" "$(srun -Q -w n1 -n1 -l bash -c 'echo e >&2' 2>&1 >/dev/null)" "stderr"
srun -Q -w n1 -u bash -c 'printf part; sleep 6; echo' >out &
eventually 5 eval '[ "$(cat out)" = part ]' || fail "part of a line at once with -u" "$(cat out)"
wait
