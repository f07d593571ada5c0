#!/bin/bash
# --exclusive gives the whole nodes; --exclusive=user shares them with that user only. A partition can say so for all
# (OverSubscribe=EXCLUSIVE).
# sbatch(1) --exclusive; slurm.conf(5) OverSubscribe.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -w n1 --exclusive -o out --wrap 'echo $SLURM_CPUS_ON_NODE $SLURM_JOB_CPUS_PER_NODE; sleep 60')
await_state "$j" RUNNING
expect "8 8" "$(
  eventually 5 has_lines out 1
  cat out
)" "all processors"
expect "8 NO" "$(shown job "$j" NumCPUs) $(shown job "$j" OverSubscribe)"
k=$(new_job alice -w n1 --wrap 'sleep 60')
await_reason "$k" Resources
scancel "$j"
await_state "$k" RUNNING
u=$(new_job alice -w n2 --exclusive=user --wrap 'sleep 60')
await_state "$u" RUNNING
expect USER "$(shown job "$u" Exclusive)"
v=$(new_job alice -w n2 --exclusive=user --wrap 'sleep 60')
await_state "$v" RUNNING
b=$(new_job bob -w n2 --wrap 'sleep 60')
sleep 2
expect PENDING "$(job_state "$b")" "another user's job"
w=$(new_job alice -p whole -w n3 -o out2 --wrap 'echo $SLURM_CPUS_ON_NODE')
await_end "$w"
expect 8 "$(cat out2)" "partition with OverSubscribe=EXCLUSIVE"
expect 1 "$(srun -Q -w n4 --exclusive=mcs printenv SLURM_CPUS_ON_NODE)" "without MCSPlugin, --exclusive=mcs shares the node"
