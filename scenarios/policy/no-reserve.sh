#!/bin/bash
# Backfill keeps nodes free for a large waiting job; with flag NoReserve on its QOS it does not, and a long small job
# starts.
# sacctmgr(1): Flags, NoReserve
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq
add_partition pp Nodes=n[1-2]
add_account pa
add_user alice pa qos=normal,pq
add_user bob pa
submit bob -p pp -w n1 --exclusive -t 10
await_state $JOB RUNNING
block() {
  submit alice -q pq -p pp -N2 --exclusive -t 10
  await_reason $JOB Resources
  submit bob -p pp -N1 -t 60
}
block
sleep 5
expect PENDING "$(queued $JOB)" "long job beside a reserving one"
submit bob -p pp -N1 -t 5
await_state $JOB RUNNING 20
scancel -u bob --state=PENDING
scancel -u alice
scancel $JOB
manage modify qos pq set flags=noreserve
await 10 1 sh -c 'squeue -h | wc -l'
block
await_state $JOB RUNNING 20
