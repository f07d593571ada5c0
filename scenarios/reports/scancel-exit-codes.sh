#!/bin/bash
# scancel -v of an unknown id says so; of a finished job it is no trouble for a clean-up script
# Source: github dask/dask-jobqueue#44, #56, llnl/maestrowf#405
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

out=$(scancel -v 99999991 2>&1)
[[ $out == *"Invalid job id"* ]] || wrong "says: $out"
id=$(new_job root -o /dev/null --wrap true)
eventually 30 is_over "$id" || wrong "did not end"
scancel "$id" >out 2>&1
rc=$?
[ "$(shown job "$id" JobState)" = COMPLETED ] || wrong "it changed its state to $(shown job "$id" JobState)"
[ $rc = 0 ] || [[ $(cat out) == *"already comp"* ]] || wrong "finished job: exit $rc, $(cat out)"

# In a list, an unknown job hides no refusal, and no refusal keeps a job from being cancelled.
held() { new_job "$1" --hold -o /dev/null --wrap true; }
first=$(held bob) own=$(held alice) second=$(held bob)
run as alice scancel "$(held alice)" 99999991 "$second" "$own" "$first"
[ "$RC" != 0 ] || wrong "jobs of another user: exit 0"
expect "$second $first" "$(grep -o 'job id [0-9]*' <<<"$ERR" | cut -d' ' -f3 | xargs)" "the refused jobs"
expect "bob bob" "$(squeue -h -o %u | xargs)" "the owners of the remaining jobs"

scancel >out 2>&1 && wrong "without anything to cancel: exit 0"
exit 0
