#!/bin/bash
# A job that was cancelled while it waited, and then requeued, keeps its steps and its history through the restart of a controller.
# docs/reference/guarantees.md: P8
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SchedulerParameters=requeue_delay=0
submit alice -H --wrap "srun true; until [ -e $WORK/end ]; do sleep 0.1; done"
for _ in 1 2; do
  cancel "$JOB"
  must scontrol requeue "$JOB"
done
must scontrol release "$JOB"
await 20 "*$JOB.0*" sacct -nP -j "$JOB" -o jobid

# After a clean stop the controllers load their rows, and do not apply the log again.
for name in "${CONTROLLERS[@]}"; do kill "$(cat "$DIR/run/$name.pid")"; done
for name in "${CONTROLLERS[@]}"; do until_true 60 "the end of $name" is_gone "$name" || exit 1; done
start_again "${CONTROLLERS[@]}"
await 30 "$JOB.batch" squeue -hs -j "$JOB" -o %i
touch end
await_state "$JOB" COMPLETED
expect "CANCELLED CANCELLED COMPLETED" "$(sacct -nXDP -j "$JOB" -o State | cut -d' ' -f1 | xargs)"
