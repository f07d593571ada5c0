#!/bin/bash
# sbatch --wait on an array ends when all tasks have, with the highest exit code; sacct has a line a task.
# sbatch(1) --wait; job_array.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps MinJobAge=2

# Task 2 has the highest code. It leaves the memory of the controllers while task 1 runs.
# The last task has the array's own record, which stays until the array has ended.
cat >x <<'X'
#!/bin/bash
case $SLURM_ARRAY_TASK_ID in
  1) until [ -e go ]; do sleep 0.1; done; exit 2 ;;
  2) exit 6 ;;
esac
X
{
  as alice sbatch --wait --parsable --array=1-3 -o /dev/null x >id
  echo $? >code
} &
eventually 15 test -s id || wrong "no id before the end"
j=$(<id)
await 30 "${j}_1 ${j}_3" eval 'squeue -h -t all -o %i | sort | xargs'
[ ! -e code ] || wrong "it returned $(<code) while a task ran"
end_step
touch go
await 15 6 cat code
acct() { sacct -n -X -P -j "$j" --format=jobid,state,exitcode | sort | xargs; }
expect "${j}_1|FAILED|2:0 ${j}_2|FAILED|6:0 ${j}_3|COMPLETED|0:0" "$(acct)" "sacct"
