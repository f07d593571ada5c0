#!/bin/bash
# All nodes lose power and boot at once. Jobs that may be requeued run again, and the others end as NODE_FAIL.
# sbatch(1): --requeue, --no-requeue
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain
submit alice -N4 --no-requeue && once=$JOB
submit bob -N4 --requeue && again=$JOB
await 20 2 pgrep -c -x sleep -u alice,bob

kill_daemons n1 n2 n3 n4
mapfile -t steps < <(supervisors)
kill -STOP "${steps[@]}"
for pid in "${steps[@]}"; do end_descendants "$pid"; done
kill -9 "${steps[@]}"
cat /proc/sys/kernel/random/uuid >"$DIR/boot_id"
mount --bind "$DIR/boot_id" /proc/sys/kernel/random/boot_id
for name in n1 n2 n3 n4; do start_node $name; done

await_state "$once" NODE_FAIL
await 20 1 shown job "$again" Restarts
await_restart "$again"
cancel "$again"
await 20 idle sinfo -h -o %T
