#!/bin/bash
# Flag RequiresReservation: jobs of the QOS must name a reservation.
# sacctmgr(1): Flags, RequiresReservation
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq flags=requiresreservation
add_account pa
add_user alice pa qos=normal,pq
add_reservation r1 starttime=now duration=10 users=alice nodes=n1
expect_refusal alice "Invalid qos specification" -q pq
submit alice -q pq --reservation=r1
await_state $JOB RUNNING
