#!/bin/bash
# Output patterns of sbatch: %j %x %u %N %A %a %% and a width; a missing directory fails the job; -e apart; --open-mode
# truncates or appends.
# sbatch(1) "filename pattern", --output, --error, --open-mode.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -J nam -o 'o-%x-%u-%N-%8j-%%-%s' --wrap 'echo hi')
await_end "$j"
expect_match "o-nam-alice-(n1|$(hostname -s))-$(printf %08d "$j")-%-batch" "$(ls o-*)" "pattern"
j=$(new_job alice -o a -e b --wrap 'echo out; echo err >&2')
await_end "$j"
expect "out err" "$(cat a) $(cat b)" "-o -e"
j=$(new_job alice -o a --wrap 'echo second')
await_end "$j"
expect "second" "$(xargs <a)" "written anew"
j=$(new_job alice -o a --open-mode=append --wrap 'echo third')
await_end "$j"
expect "second third" "$(xargs <a)" "append"
j=$(new_job alice -o a/x --wrap 'true')
await_end "$j"
expect "FAILED 0:53" "$(job_state "$j") $(shown job "$j" ExitCode)" "a file in place of a directory"
expect_part "on n1: Could not open stdout file $WORK/a/x: Not a directory." "$(as alice muster why "$j")" "muster why"
expect "$WORK/slurm-N.out" "$(shown job "$(new_job alice --hold --wrap true)" StdOut | sed 's/-[0-9]*\./-N./')" "StdOut"
