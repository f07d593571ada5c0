#!/bin/bash
# --signal=B:USR1@50 with a limit of one minute: the batch shell has the signal about 10 s after its start, and may end
# in its own way.
# sbatch(1) --signal.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -t 1 --signal=B:USR1@50 -o out --wrap 'trap "echo got; exit 5" USR1; echo up; while :; do sleep 0.2; done')
await_state "$j" RUNNING
await_end "$j" 35
expect "up~got~" "$(grep -v '] error: ' out | tr '\n' '~')"
expect "FAILED 5:0" "$(job_state "$j") $(shown job "$j" ExitCode)"
