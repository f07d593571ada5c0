#!/bin/bash
# A node is powered up for a job, and the file of its GPU appears some seconds after the start of its daemon. The job runs.
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { echo "NodeName=v3 Name=gpu File=$DIR/dev/gpu0" >"$DIR/etc/gres.conf"; }
start_site power GresTypes=gpu 'NodeName=v3 Port=7005 CPUs=2 State=CLOUD Gres=gpu:1' 'PartitionName=gpu Nodes=v3'
must scontrol update NodeName=v3 State=POWER_DOWN
await 30 'idle~' sinfo -h -p gpu -o %T

mv "$DIR/dev/gpu0" "$DIR/dev/away"
: >"$DIR/log/v3.out"
submit alice -p gpu --gpus=1 --no-requeue --wrap true
await 30 '?*' cat "$DIR/log/v3.out"
sleep 3
mv "$DIR/dev/away" "$DIR/dev/gpu0"
await_end "$JOB"
expect COMPLETED "$(job_state "$JOB")" "the job for which the node was powered up"
