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
scancel >out 2>&1 && wrong "without anything to cancel: exit 0"
exit 0
