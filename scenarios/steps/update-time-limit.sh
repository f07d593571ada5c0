#!/bin/bash
# A user may lower the limits of a job and not raise them; an operator may do both, also with +N and -N, also while it
# runs.
# scontrol(1) update TimeLimit.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

u() { scontrol show job "$1" | sed -n 's/.*TimeLimit=\([^ ]*\).*/\1/p'; }
j=$(new_job alice -t 10 --wrap 'sleep 60')
await_state "$j" RUNNING
as alice scontrol update jobid="$j" timelimit=5
expect "0 00:05:00" "$? $(u "$j")" "lower, by the user"
expect "Access/permission denied for job $j" "$(as alice scontrol update jobid="$j" timelimit=20 2>&1 | head -1)" "raise, by the user"
scontrol update jobid="$j" timelimit=1:00:00
expect "01:00:00" "$(u "$j")"
scontrol update jobid="$j" timelimit=+30
expect "01:30:00" "$(u "$j")" "+30"
scontrol update jobid="$j" timelimit=-60
expect "00:30:00" "$(u "$j")" "-60"
expect "scontrol: error: Invalid TimeLimit value" "$(scontrol update jobid="$j" timelimit=xx 2>&1 | head -1)"
