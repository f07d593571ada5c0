#!/bin/bash
# A reservation without a name is called after its first user; scontrol show, sinfo -T and the node state 'resv' tell of
# it.
# reservations web page: Reservation Creation; sinfo(1): -T
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
run scontrol create reservation starttime=now duration=10 users=alice nodecnt=1
R=${OUT#Reservation created: }
[[ "$RC:$OUT" =~ ^0:Reservation\ created:\ alice_[0-9]+$ ]] || fail "'Reservation created: alice_N'" "$RC:$OUT$ERR"
S=$(shown reservation $R StartTime)
E=$(shown reservation $R EndTime)
N=$(shown reservation $R Nodes)
expect "ReservationName=$R StartTime=$S EndTime=$E Duration=00:10:00
   Nodes=$N NodeCnt=1 CoreCnt=8 Features=(null) PartitionName=main Flags=
   TRES=cpu=8
   AllowedPartitions=(null) QOS=(null)
   Users=alice Groups=(null) Accounts=(null) Licenses=(null) State=ACTIVE BurstBuffer=(null)
   MaxStartDelay=(null)" "$(scontrol show reservation $R)"
expect 600 $(($(date -d $E +%s) - $(date -d $S +%s)))
expect "RESV_NAME     STATE           START_TIME             END_TIME     DURATION  NODELIST" "$(sinfo -T | head -1)"
expect "$R ACTIVE $S $E 00:10:00 $N" "$(echo $(sinfo -hT))"
await 10 resv sinfo -h -p main -n $N -o %t
run scontrol delete reservation=$R
expect "0:" "$RC:$OUT$ERR"
expect "1:Reservation $R not found" "$(scontrol show reservation $R 2>&1 | sed "s/^/1:/")"
expect "No reservations in the system" "$(scontrol show reservation)"
