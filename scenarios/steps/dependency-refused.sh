#!/bin/bash
# Unknown kinds and malformed ids are refused; an id that is not known counts as over (22.05).
# sbatch(1) --dependency.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

for d in nonsense:1 afterok: afterok:x afterok 'afterok:1;afterok:2'; do
  expect "sbatch: error: Batch job submission failed: Job dependency problem" "$(as alice sbatch -d "$d" --wrap true 2>&1 | tail -1)" "-d $d"
done
j=$(new_job alice -d afterany:99999999 --wrap true)
await_end "$j"
expect COMPLETED "$(job_state "$j")" "afterany of an unknown id"
k=$(new_job alice --hold --wrap true)
scontrol update jobid="$k" dependency=afterok:"$k" 2>err
expect 1 $? "a job after itself"
