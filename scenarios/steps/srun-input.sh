#!/bin/bash
# srun's standard input goes to all tasks; -i N to one, -i none to none, -i FILE takes it from a file.
# srun(1) --input.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

t='read -r l; echo "$SLURM_PROCID:$l"'
expect "0:hello 1:hello 2:hello" "$(echo hello | srun -Q -N2 -n3 -w n[1-2] bash -c "$t" | sort | xargs)" "broadcast"
eventually 15 is_idle
expect "0: 1:hello 2:" "$(echo hello | srun -Q -w n1 -n3 -i 1 bash -c "$t" | sort | xargs)" "-i 1"
expect "0: 1:" "$(echo hello | srun -Q -w n1 -n2 -i none bash -c "$t" | sort | xargs)" "-i none"
echo zero >in
expect "0:zero" "$(srun -Q -w n1 -n1 -i in bash -c "$t")" "-i FILE"
expect "100000" "$(head -c 100000 /dev/zero | srun -Q -w n1 wc -c)" "every byte"
srun -Q -w n1 -i nofile cat 2>err
expect "1 srun: error: Could not open stdin file: No such file or directory" "$? $(cat err)" "a missing file"
