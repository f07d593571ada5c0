#!/bin/bash
# --ntasks-per-node alone multiplies by the nodes; with -n it is a maximum; what does not fit the nodes is ignored with
# a warning.
# srun(1), sbatch(1) --ntasks-per-node.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0:n1:0 1:n1:1 2:n2:0 3:n2:1 4:n3:0 5:n3:1" "$(layout -N3 --ntasks-per-node=2)" "-N3 --ntasks-per-node=2"
expect "0:n1:0 1:n1:1 2:n1:2 3:n2:0 4:n2:1 5:n2:2 6:n3:0 7:n3:1" "$(layout -n8 --ntasks-per-node=3)" "-n8 --ntasks-per-node=3"
expect "0:n1:0 1:n1:1 2:n1:2 3:n2:0 4:n2:1" "$(layout -N2 -n5 --ntasks-per-node=3)" "-N2 -n5 --ntasks-per-node=3"
expect "" "$(grep -v -e 'queued and waiting' -e 'has been allocated' .err)" "its warnings"
j=$(new_job alice -N2 --ntasks-per-node=3 -o out --wrap 'echo $SLURM_NTASKS $SLURM_NTASKS_PER_NODE $SLURM_TASKS_PER_NODE; srun bash -c "echo \$SLURMD_NODENAME" | sort | uniq -c | xargs')
await_end "$j"
expect "6 3 3(x2)~3 n1 3 n2~" "$(tr '\n' '~' <out)" "sbatch -N2 --ntasks-per-node=3"
