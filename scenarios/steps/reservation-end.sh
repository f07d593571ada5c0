#!/bin/bash
# A job in a reservation ends with it: TIMEOUT. That is also how a time limit ends a job.
# slurm.conf(5) ResvOverRun; scontrol(1) update ReservationName EndTime.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

scontrol create reservation reservationname=steps617 starttime=now duration=10 users=alice nodes=n1 flags=ignore_jobs >/dev/null || fail "a reservation" "none"
j=$(new_job alice --reservation=steps617 -t 5 -o out --wrap 'echo $SLURM_JOB_RESERVATION; exec sleep 60')
await_state "$j" RUNNING
eventually 10 has_lines out 1
# The end is refused if it has passed when the request arrives.
eventually 10 scontrol update reservationname=steps617 endtime=now+3 || wrong "the new end is refused"
await_end "$j" 50
expect "TIMEOUT TimeLimit 0:15" "$(job_state "$j") $(shown job "$j" Reason) $(shown job "$j" ExitCode)"
expect steps617 "$(head -1 out)" SLURM_JOB_RESERVATION
expect_part "DUE TO TIME LIMIT" "$(cat out)"
