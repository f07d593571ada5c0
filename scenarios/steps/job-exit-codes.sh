#!/bin/bash
# A job's ExitCode is its script's, code:signal; DerivedExitCode the highest of its steps; any but 0 is FAILED.
# job_exit_code.html; sacct(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a() { sacct -n -P -j "$1" --format=jobid,state,exitcode,derivedexitcode | xargs; }
j=$(new_job alice --wrap 'srun false; srun bash -c "exit 7"; exit 2')
await_end "$j"
expect "FAILED NonZeroExitCode 2:0" "$(job_state "$j") $(shown job "$j" Reason) $(shown job "$j" ExitCode)"
eventually 10 eval '[[ "$(a '"$j"')" == *".1|FAILED"* ]]'
expect "$j|FAILED|2:0|7:0 $j.batch|FAILED|2:0| $j.0|FAILED|1:0| $j.1|FAILED|7:0|" "$(a "$j")" sacct
k=$(new_job alice --wrap 'srun false; exit 0')
await_end "$k"
expect "COMPLETED 0:0" "$(job_state "$k") $(shown job "$k" ExitCode)" "a failed step alone"
l=$(new_job alice --wrap 'kill -11 $$')
await_end "$l"
expect "FAILED 0:11" "$(job_state "$l") $(shown job "$l" ExitCode)" "ended by signal 11"
as alice sbatch --wait --wrap 'exit 9' >/dev/null
expect 9 $? "sbatch --wait"
