#!/bin/bash
# ExitCode, DerivedExitCode and Reason tell a failed step, a failed script and a signal apart
# Source: github ROCm/spur#269, #274, #297, DataBiosphere/toil#2646
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

a=$(new_job root -o /dev/null --wrap 'srun sh -c "exit 0"; srun sh -c "exit 7"; srun sh -c "exit 3"; exit 3')
b=$(new_job root -o /dev/null --wrap 'kill -9 $$')
c=$(new_job root -o /dev/null --wrap 'srun false; exit 0')
for i in $a $b $c; do eventually 40 is_over "$i" || wrong "$i did not end"; done
say() { scontrol -d -o show job "$1" | grep -oE '(JobState|Reason|ExitCode|DerivedExitCode)=[^ ]*' | tr '\n' ' '; }
[ "$(say "$a")" = "JobState=FAILED Reason=NonZeroExitCode ExitCode=3:0 DerivedExitCode=7:0 " ] || wrong "steps 0, 7, 3, then exit 3: $(say "$a")"
# 22.05 gives JobLaunchFailure as the reason here, later versions RaisedSignal:9(Killed)
[[ $(say "$b") == "JobState=FAILED Reason="*" ExitCode=0:9 DerivedExitCode=0:0 " ]] || wrong "kill -9: $(say "$b")"
[ "$(say "$c")" = "JobState=COMPLETED Reason=None ExitCode=0:0 DerivedExitCode=1:0 " ] || wrong "a failed step, exit 0: $(say "$c")"
acct() { [ "$(sacct -n -X -P -j "$1" -o State,ExitCode)" = "$2" ]; }
eventually 5 acct "$b" 'FAILED|0:9' || wrong "sacct of kill -9: $(sacct -n -X -P -j "$b" -o State,ExitCode)"
eventually 5 acct "$a" 'FAILED|3:0' || wrong "sacct: $(sacct -n -X -P -j "$a" -o State,ExitCode)"
