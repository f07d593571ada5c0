#!/bin/bash
# sbatch --wait on an array ends when all tasks have, with the highest exit code; sacct has a line a task.
# sbatch(1) --wait; job_array.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

as alice sbatch --wait --array=1-3 -o /dev/null --wrap 'exit $((SLURM_ARRAY_TASK_ID * 2))' >out
expect 6 $? "exit code"
j=$(sed 's/Submitted batch job //' out)
acct() { sacct -n -X -P -j "$j" --format=jobid,state,exitcode | sort | xargs; }
eventually 15 eval '[[ "$(acct)" == *_3*FAILED* ]]'
expect "${j}_1|FAILED|2:0 ${j}_2|FAILED|4:0 ${j}_3|FAILED|6:0" "$(acct)" "sacct"
