#!/bin/bash
# --begin keeps a job from starting (BeginTime); forms now+N, now+NUNIT, HH:MM, a date; a time in the past is at once;
# it can be updated.
# sbatch(1) --begin; scontrol(1) StartTime.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --begin=now+60 --wrap true)
await_reason "$j" BeginTime
d=$(($(date -d "$(shown job "$j" StartTime)" +%s) - $(date +%s)))
[ $d -gt 40 ] && [ $d -le 61 ] || fail "a start in 60 s" "in $d s"
k=$(new_job alice --begin=now+2hours --wrap true)
await_reason "$k" BeginTime
d=$(($(date -d "$(shown job "$k" StartTime)" +%s) - $(date +%s)))
[ $d -gt 7170 ] && [ $d -le 7201 ] || fail "a start in 2 hours" "in $d s"
l=$(new_job alice --begin=2020-01-01 --wrap true)
await_end "$l"
expect COMPLETED "$(job_state "$l")" "the past"
m=$(new_job alice --begin=2035-02-03T04:05:06 --wrap true)
await_reason "$m" BeginTime
expect 2035-02-03T04:05:06 "$(shown job "$m" StartTime)"
expect_part "It can start at 2035-02-03T04:05:06 at the earliest" "$(muster why "$m")"
scontrol update jobid="$j" starttime=now
await_end "$j"
expect COMPLETED "$(job_state "$j")" "starttime=now"
expect "sbatch: error: Invalid --begin specification" "$(as alice sbatch --begin=tomorow --wrap true 2>&1 | tail -1)" "a word"
