#!/bin/bash
# A step that gets all CPUs of its job may use the memory of all of them.
. "$(dirname "$0")/lib/test.sh"
configure

submit --exclusive -N1 --wrap 'srun dd if=/dev/zero of=/dev/null bs=70M count=1'
expect_end COMPLETED
await 100 'COMPLETED|cpu=8,mem=400M,node=1' admin sacct -nPo state,alloctres -j "$JOB.0"

# One task gets both threads of a core.
submit --wrap 'srun dd if=/dev/zero of=/dev/null bs=60M count=1'
expect_end COMPLETED
await 100 'COMPLETED|cpu=2,mem=100M,node=1' admin sacct -nPo state,alloctres -j "$JOB.0"
