#!/bin/bash
# With sbatch_lines, a script asks for the same job as with sbatch. Without it, the lines are comments.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MinJobAge=300

LINES='#SBATCH -H -J "two words" -N2 -n4 --mem=100 -t 1:30:00 --array=1-3%2
#SBATCH --chdir=below -o out-%a --no-requeue --mail-type=END --hint=nomultithread --export=ALL
true'
shown() { squeue -h -j "$1" -O Name,NumNodes,NumTasks,MinMemory,TimeLimit,ArrayTaskID,WorkDir:60,StdOut:60,Requeue,Threads,Reason; }
printf '#!/bin/sh\n%s\n' "$LINES" >script
must as alice sbatch script
must_api alice POST 'job/submit?sbatch_lines=true' "$(job "$LINES")"
expect "$(shown 1)" "$(shown 2)"
must_api alice POST 'job/submit?sbatch_lines=true' "$(job "$LINES" 'name: "field"')"
must_api alice POST job/submit "$(job "$LINES" 'hold: true')"
expect "field 2 allocation 1" "$(squeue -h -j 3,4 -S i -o '%j %D' | xargs)"

while IFS='|' read -r line text; do
  api alice POST 'job/submit?sbatch_lines=true' "$(job "#SBATCH $line")"
  expect 422 "$STATUS" "$line"
  expect_part "$text" "$(got '.errors[0].description')"
done <<'CASES'
--nosuch|unrecognized option '--nosuch'
-t soon|#SBATCH --time
--nodefile=/etc/hostname|only with the command sbatch
--wait|only with the command sbatch
--mem=1 --mem-per-cpu=1|mutually exclusive
hetjob|describe the components
CASES
expect 4 "$(squeue -h | wc -l)"
