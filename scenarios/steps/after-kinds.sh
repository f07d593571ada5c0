#!/bin/bash
# afterok waits for success, afternotok for failure, afterany for the end, after for the start; Dependency shows what is
# left.
# sbatch(1) --dependency.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice --wrap 'until [ -e '"$WORK"'/go ]; do sleep 0.2; done; exit 0')
ok=$(new_job alice -d afterok:"$a" --wrap true)
no=$(new_job alice -d afternotok:"$a" --wrap true)
any=$(new_job alice -d afterany:"$a" --wrap true)
st=$(new_job alice -d after:"$a" --wrap true)
await_state "$a" RUNNING
await_end "$st"
expect COMPLETED "$(job_state "$st")" "after"
await_reason "$ok" Dependency
await_reason "$any" Dependency
expect "afterok:$a(unfulfilled)" "$(shown job "$ok" Dependency)"
touch go
await_end "$ok"
await_end "$any"
expect "COMPLETED COMPLETED" "$(job_state "$ok") $(job_state "$any")"
await_reason "$no" DependencyNeverSatisfied
expect "afternotok:$a(failed)" "$(shown job "$no" Dependency)"
