#!/bin/bash
# At a reservation's end its running jobs end as TIMEOUT and its waiting jobs are held (RESV_DEL_HOLD); with
# NO_HOLD_JOBS_AFTER those run elsewhere.
# reservations web page: Reservation Use, Reservation Deletion; slurm.conf(5): ResvOverRun
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
E=$(date -d '+60 seconds' +%FT%T)
add_reservation r1 starttime=now endtime=$E users=alice nodes=n2
add_reservation r2 starttime=now endtime=$E users=alice nodes=n3 flags=no_hold_jobs_after
submit alice --reservation=r1 -n8 -t 20 -o "$WORK/ended.out"
A=$JOB
await_state $A RUNNING
submit alice --reservation=r1
B=$JOB
submit alice --reservation=r2 -n8 -t 20
C=$JOB
await_state $C RUNNING
submit alice --reservation=r2
D=$JOB
await_state $A TIMEOUT 75
await 10 '*DUE TO TIME LIMIT*REASON: Reservation r1, which this job was running under, has ended*' cat ended.out
expect_part 'It was ended with its reservation r1.' "$(muster why $A)"
await 20 "RESV_DEL_HOLD Reservation r1 was deleted" queued $B "%T %r"
await_state $D RUNNING
expect "(null)" "$(queued $D %v)" "reservation of the job that was let go"
