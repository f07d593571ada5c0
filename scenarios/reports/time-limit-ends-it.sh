#!/bin/bash
# At the time limit the job ends as TIMEOUT, and its log says DUE TO TIME LIMIT
# Source: github QMCPACK/qmcpack#6009, Parsl/parsl#2207, broadinstitute/cromwell#2281
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

# Takes up to 95 seconds: limits are whole minutes.
id=$(new_job root -t 1 -o out --wrap 'srun sleep 300')
eventually 95 is_over "$id" || wrong "still $(shown job "$id" JobState) after 95 s"
[ "$(shown job "$id" JobState) $(shown job "$id" Reason)" = "TIMEOUT TimeLimit" ] || wrong "$(shown job "$id" JobState) $(shown job "$id" Reason)"
grep -qE "JOB $id ON [^ ]+ CANCELLED AT [0-9T:-]+ DUE TO TIME LIMIT" out || wrong "log: $(cat out)"
acct() { [ "$(sacct -n -X -P -j "$id" -o State,ExitCode)" = "TIMEOUT|0:0" ]; }
eventually 8 acct || wrong "sacct: $(sacct -n -X -P -j "$id" -o State,ExitCode)"
