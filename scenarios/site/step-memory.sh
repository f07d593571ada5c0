#!/bin/bash
# A step that gets all CPUs of its job may use the memory of all of them.
# seff has the kernel's peak of memory with cgroups of version 2. docs/using/ended.md
. "$(dirname "$0")/lib/test.sh"
configure JobAcctGatherFrequency=0

submit --exclusive -N1 --wrap 'srun dd if=/dev/zero of=/dev/null bs=70M count=1'
expect_end COMPLETED
await 100 'COMPLETED|cpu=8,mem=400M,node=1' admin sacct -nPo state,alloctres -j "$JOB.0"

# One task gets both threads of a core.
submit --wrap 'srun dd if=/dev/zero of=/dev/null bs=60M count=1'
expect_end COMPLETED
await 100 'COMPLETED|cpu=2,mem=100M,node=1' admin sacct -nPo state,alloctres -j "$JOB.0"

# Two processes hold 70 MiB each for a moment. No sample is taken then, and getrusage(2) knows only the larger one.
expect cgroup2fs "$(guest n1 stat -fc %T /sys/fs/cgroup)"
spike='dd if=/dev/zero bs=70M count=1 status=none'
submit -w n1 --mem=300 --wrap "$spike | { head -c 1; $spike; } >/dev/null"
expect_end COMPLETED
await 100 COMPLETED admin sacct -nPo state -j "$JOB.batch"
expect_match '1[3-6][0-9]\.[0-9]+ MB' "$(as alice seff "$JOB" | sed -n 's/^Memory Utilized: //p')" "a short peak"
