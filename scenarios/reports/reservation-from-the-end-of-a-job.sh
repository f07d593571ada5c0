#!/bin/bash
# A maintenance can begin at the time that squeue prints as the end of a job, and not a second earlier.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
submit alice -w n1 -t 120
await_state "$JOB" RUNNING
end=$(date -d "$(queued "$JOB" %e)" +%s)
reserve() { run scontrol create reservation ReservationName=update StartTime="$(date -d "@$1" +%FT%T)" Duration=7-0 Nodes=n1 Users=root Flags=MAINT; }

reserve $((end - 1))
expect_part 'Requested nodes are busy' "$OUT$ERR"
reserve "$end"
expect '0: Reservation created: update' "$RC: $OUT$ERR"

# A start after the maintenance is beyond bf_window.
submit alice -w n1 -t 180
await 30 '2*' queued "$JOB" %S
expect mixed "$(sinfo -h -n n1 -o %T | sort -u)"
