#!/bin/bash
# A step that needs more than its memory is killed within the limit. It is OUT_OF_MEMORY, and the node stays healthy.
# cgroup.conf(5) ConstrainRAMSpace. Texts and exit codes are those of Slurm 22.05.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/guides.sh"
need_controllers memory
start_site confined

eat() { echo "dd if=/dev/zero of=/dev/null bs=$1M count=1 status=none"; }
result() { sacct -nP -j "$1" -o state,exitcode | paste -sd' '; }

# The example of the guide. The node's line can come before or after that of srun, and is checked below.
read_guides operating root
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes
VARYING='/oom_kill event/d' transcript confinement 'Limit cores, memory and devices'

for plugin in $(cgroup_plugins); do
  confine CgroupPlugin="$plugin" ConstrainRAMSpace=yes ConstrainSwapSpace=yes
  must as alice srun --mem=50 sh -c "$(eat 20)"
  run as alice srun -n2 --mem=50 sh -c "[ \$SLURM_PROCID = 0 ] && echo \$SLURM_JOB_ID || $(eat 200)"
  expect 1 $RC "$plugin"
  expect_part "srun: error: n1: task 1: Out Of Memory" "$ERR"
  expect_part "oom_kill event in StepId=$OUT.0. Some of the step tasks have been OOM Killed." "$ERR"
  await 10 "OUT_OF_MEMORY|0:125 OUT_OF_MEMORY|0:125" result "$OUT"
  expect_near 50000000 "$(sacct -nP -j "$OUT.0" -o maxrss --noconvert)" 8000000 MaxRSS

  run as alice timeout 60 srun -n2 --mem=50 --oom-kill-step=1 sh -c "[ \$SLURM_PROCID = 0 ] && exec sleep 1000; exec $(eat 200)"
  expect 1 $RC "--oom-kill-step ends the other task"
  expect_part "Out Of Memory" "$ERR"

  submit alice --mem=50 -o "$WORK/out" --wrap "$(eat 200); true"
  await 20 "OUT_OF_MEMORY|0:125 OUT_OF_MEMORY|0:125" result $JOB
  expect_part "oom_kill event in StepId=$JOB.batch." "$(cat out)"
  # The step has its own limit. SIGKILL alone is no lack of memory.
  submit alice --mem=500 --wrap "srun --mem=50 $(eat 200); srun sh -c 'kill -9 \$\$'; true"
  await 20 "COMPLETED|0:0 COMPLETED|0:0 OUT_OF_MEMORY|0:125 CANCELLED|0:9" result $JOB
  # The steps of a job share its limit. The first dd keeps its memory, because the pipe is full.
  submit alice --mem=100 --wrap "dd if=/dev/zero bs=60M count=1 | { head -c1; srun $(eat 60); }"
  await 20 "*OUT_OF_MEMORY*" result $JOB
  await 10 idle sinfo -ho %T
  await_no_cgroups
done
