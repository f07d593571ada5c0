#!/bin/bash
# `muster why` names the reservations that keep a job from idle nodes, with their times.
# docs/using/waiting.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
causes() { as alice muster why "$JOB" | grep -i 'reservation \|needs' | one_line; }
times() { echo "from $(shown reservation "$1" StartTime) until $(shown reservation "$1" EndTime)"; }

add_reservation firmware Flags=MAINT Users=root Nodes='n[1-3]' StartTime=now Duration=120
add_reservation course Users=alice Nodes=n4 StartTime=now+30minutes Duration=30
add_reservation later Users=root Nodes=ALL StartTime=now+1day Duration=30
firmware="Reservation firmware keeps it from n[1-3] until $(shown reservation firmware EndTime)."
course="Reservation course has n4 $(times course), and the job's time limit reaches into that."

submit alice -t 60
expect "$firmware / $course" "$(causes)"
cancel "$JOB"
submit alice -t 60 -w n4
expect "$course" "$(causes)"
cancel "$JOB"
submit alice -t 10 --reservation course
expect "Its reservation course begins at $(shown reservation course StartTime)." "$(causes)"

submit bob -t 10 --exclusive
await_state "$JOB" RUNNING
submit alice -t 10
expect "$firmware / It needs 1 CPU, and none is free. Another 12 are kept for jobs before it, or reserved." "$(causes)"

# Only a maintenance delays this job, although another node is in use. The advice is the longest limit that fits.
cancel "$JOB"
must scontrol delete ReservationName=firmware
submit alice -t 2-0
expect "Reservation later has n[1-3] $(times later), and the job's time limit reaches into that." "$(causes)"
expect_part "TimeLimit=$((23 * 60))" "$(as alice muster why "$JOB")"
