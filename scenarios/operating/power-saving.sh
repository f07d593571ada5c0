#!/bin/bash
# Idle nodes are suspended, except the spare ones. Jobs prefer awake nodes, and are CONFIGURING while theirs boot, also
# through a failover. A node that does not come is DOWN, and its job is requeued.
# slurm.conf(5): SuspendTime, SuspendExcNodes, ResumeProgram, ResumeTimeout; Power Saving Guide.
. "$(dirname "$0")/../lib/scenario.sh"
start_site power
states() { sinfo -hN -p site,cloud -n "$1" -o %T | paste -sd' '; }

printf '%s\n' SuspendTime=3 'SuspendExcNodes=v[1-2]:1,n2' 'PartitionName=late Nodes=v2 ResumeTimeout=3' >>"$SLURM_CONF"
must scontrol reconfigure
await 30 'idle~ idle idle idle~' states 'n[1-2],v[1-2]'
expect IDLE+CLOUD+POWERED_DOWN "$(shown node v2 State)"

submit alice -n2
await 15 'RUNNING n2' queued "$JOB" '%T %N'

touch hold
submit alice -t 1 --wrap 'srun true'
await 15 'mixed#' states n1
await 15 '*"all_nodes_resume":"n1"*"job_id":'"$JOB"',*' cat "$RECORDS/resume.json"
kill_leader
await 30 'CONFIGURING n1' queued "$JOB" '%T %N'
rm hold
await_state "$JOB" COMPLETED 30

touch hold
must muster automation pause
submit bob -p late
await 15 CONFIGURING queued "$JOB"
sleep 5
expect CONFIGURING "$(queued "$JOB")" "a job after ResumeTimeout, during a pause"
must muster automation resume
await 30 '*v2' cat "$RECORDS/resumefail"
await 15 'PENDING' queued "$JOB"
await 15 1 shown job "$JOB" Restarts
expect 'down~ ResumeTimeout reached' "$(sinfo -h -p late -o '%T %E')"

# A job that recovers wakes a sleeping node as its replacement.
cancel_all
rm hold
echo SlurmctldParameters=enable_expedited_requeue >>"$SLURM_CONF"
must scontrol reconfigure
await 30 'idle~' states n1
submit alice -n2 --auto-resume
await 15 'RUNNING n2' queued "$JOB" '%T %N'
must scontrol update NodeName=n2 State=DOWN Reason=fan
await 30 'RUNNING n1' queued "$JOB" '%T %N'
