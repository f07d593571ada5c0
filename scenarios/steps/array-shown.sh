#!/bin/bash
# Pending tasks are one line, N_[ids%limit], or one each with -r; started ones have their own. Equal tasks split when
# one is changed.
# job_array.html "Squeue Command Use"; squeue(1) -r, %i %F %K.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --hold --array=1-5:2,9%2 --wrap 'sleep 60')
expect "${j}_[1,3,5,9%2] JobHeldUser" "$(squeue -h -j "$j" -o '%i %r')"
expect "${j}_1 ${j}_3 ${j}_5 ${j}_9" "$(squeue -h -r -j "$j" -o %i | sort | xargs)" "-r"
expect "JobId=$j ArrayJobId=$j ArrayTaskId=1,3,5,9%2 ArrayTaskThrottle=2 JobName=wrap" "$(scontrol show job "$j" | head -1 | sed 's/ *$//')"
scontrol release "${j}_9"
eventually 15 eval '[ "$(squeue -h -t R -j '"$j"' -o %i)" = '"${j}_9"' ]' || fail "${j}_9 running" "$(squeue -h -j "$j" -o '%i %t' | xargs)"
expect "$j 9" "$(squeue -h -j "${j}_9" -o '%F %K')" "%F %K"
expect_match "${j}_\[1,3,5(%2)?\]" "$(squeue -h -t PD -j "$j" -o %i)" "the rest"
