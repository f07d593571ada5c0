#!/bin/bash
# A node is away again and again. Short absences cost no job. After long ones it returns, and no job runs twice at once.
# It takes a minute.
# slurm.conf(5): SlurmdTimeout, ReturnToService
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SlurmdTimeout=10
submit alice -w n1 --wrap "flock -n $RECORDS/lock sleep 1000 || touch $RECORDS/twice"
await_state "$JOB" RUNNING

for _ in 1 2 3 4 5; do
  kill_daemons n1
  start_node n1
  must srun -w n1 true
done
expect "RUNNING 0" "$(job_state "$JOB") $(shown job "$JOB" Restarts)" "the job after short absences"

for _ in 1 2; do
  kill -STOP "$(cat "$DIR/run/n1.pid")"
  await 20 'down*' sinfo -h -n n1 -o %T
  kill -CONT "$(cat "$DIR/run/n1.pid")"
  await_restart "$JOB"
  must srun -w n1 true
done
await 20 1 pgrep -c -u alice -x sleep
[ ! -e "$RECORDS/twice" ] || wrong "the job began while its last run was alive"
