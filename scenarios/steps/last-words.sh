#!/bin/bash
# The log of a cancelled job has the closing line of its step, although the script ends first. A task epilog that fails says so.
# sbatch(1), srun(1) --task-epilog.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

for round in 1 2 3 4 5 6; do
  j=$(sbatch --parsable -o "$round.out" --wrap 'srun sh -c "echo up; exec sleep 50"; true')
  eventually 15 grep -qs up "$round.out" || fail "the step of job $j" "$(job_state "$j")"
  scancel "$j"
  await_end "$j"
  eventually 5 grep -q "STEP $j.0 ON .* CANCELLED AT" "$round.out" || fail "the line of the step" "$(cat "$round.out")"
done

run srun -Q --task-epilog=/bin/false true
expect_match "0 \[.*\] error: TaskEpilog failed status=1" "$RC $ERR"

# A failed task ends the other tasks, and not the epilogs of those that have ended.
printf '%s\n' '#!/bin/sh' "sleep 0.5; touch $PWD/cleaned.\$SLURM_PROCID" >clean
chmod +x clean
# shellcheck disable=SC2016 # the task expands it
run srun -Q -N2 -K --task-epilog="$PWD/clean" sh -c '[ "$SLURM_PROCID" = 0 ] && exit 1; exec sleep 50'
[ -e cleaned.0 ] || wrong "the epilog of the failed task has not finished"
