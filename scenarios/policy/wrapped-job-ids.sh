#!/bin/bash
# After MaxJobId, ids are used again. Of the jobs that match a request, only the newest with each id counts.
# sacct(1): --duplicates
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStoreFlags=job_comment MaxJobCount=4 \
  MaxArraySize=4 MaxJobId=6 MinJobAge=2
listed() { words sacct -anPX -o jobid,jobname "$@"; }

# The old jobs use up the ids 1 to 6. The tasks of the arrays have the ids 3, 2 and 5, 6, 4.
submit bob -J old --wrap false
submit bob -J old -a 1-2 --wrap false
await 30 '' squeue -h -t all
submit bob -J old -a 1-3 --wrap false
await 30 '' squeue -h -t all
submit alice -J new --wrap true
expect 1 "$JOB" "the id after MaxJobId"
submit alice -J new -a 1-2 --wrap true
await 30 '' squeue -h -t all

expect '1|new' "$(listed -j 1)"
expect '1|old 1|new' "$(listed -j 1 -D)"
expect '2_1|new 2_2|new' "$(listed -j 2)"
expect '4_1|old 4_2|old 4_3|old 1|new 2_1|new 2_2|new' "$(listed -S now-1hour)"
expect '1|old' "$(listed -j 1 -s FAILED -S now-1hour -E now)" "a filter comes first"
expect '1|old' "$(listed -j 1 -u bob)" "a filter comes first"
API=/slurmdb/v0.0.45 must_api alice GET job/1
expect new "$(got '.jobs[].name')" REST
for id in 1 2; do
  expect_part 'State: COMPLETED' "$(seff $id)"
  expect '' "$(muster why $id 2>&1 | grep -i fail)" "muster why $id"
done
must sacctmgr -i modify job where jobid=1 set comment=seen
expect 'old| new|seen' "$(words sacct -nPXD -j 1 -o jobname,comment)"

# A job that gets the id of an array hides all of its tasks.
submit alice -J new -H
expect '4|new' "$(listed -j 4)"
