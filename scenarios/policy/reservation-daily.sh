#!/bin/bash
# DAILY repeats a reservation: 'skip' moves it to the next day at the same time.
# scontrol(1): DAILY, Skip
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_reservation r1 starttime=now duration=10 users=alice nodes=n1 flags=daily
expect "DAILY,SPEC_NODES ACTIVE" "$(shown reservation r1 Flags) $(shown reservation r1 State)"
S=$(shown reservation r1 StartTime)
run scontrol update reservation=r1 skip
expect "0:Reservation updated." "$RC:$OUT"
expect "INACTIVE $(date -d "@$(($(date -d $S +%s) + 86400))" +%FT%T)" "$(shown reservation r1 State) $(shown reservation r1 StartTime)"
add_reservation r2 starttime=now+1hour duration=10 users=alice nodes=n1 flags=weekly
expect WEEKLY,SPEC_NODES "$(shown reservation r2 Flags)"
