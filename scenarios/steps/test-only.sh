#!/bin/bash
# --test-only submits nothing: it says when and where the job would start, or why it cannot.
# sbatch(1), srun(1) --test-only.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect_match 'sbatch: Job [0-9]+ to start at [0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:]{8} a using 2 processors on nodes n\[1-2\] in partition debug' "$(as alice sbatch --test-only -N2 --wrap true 2>&1)" "sbatch"
expect_match 'srun: Job [0-9]+ to start at .* a using 3 processors on nodes n1 in partition debug' "$(as alice srun --test-only -n3 true 2>&1)" "srun"
expect "allocation failure: Requested node configuration is not available rc=1" "$(as alice sbatch --test-only -N9 --wrap true 2>&1 | xargs) rc=$(
  as alice sbatch --test-only -N9 --wrap true 2>/dev/null
  echo $?
)" "impossible"
expect "" "$(squeue -h)" "nothing submitted"
a=$(new_job alice -N4 --exclusive -t 10 --wrap 'sleep 60')
await_state "$a" RUNNING
s=$(date -d "$(shown job "$a" EndTime)" +%s)
t=$(as alice sbatch --test-only --wrap true 2>&1 | sed 's/.*start at \([^ ]*\) .*/\1/')
[ "$(date -d "$t" +%s)" -ge $((s - 60)) ] || fail "a start after $(shown job "$a" EndTime)" "$t" "the cluster is full till then"
