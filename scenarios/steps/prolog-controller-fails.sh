#!/bin/bash
# If PrologSlurmctld fails, nothing runs on the nodes: a batch job is requeued, and the job of srun is cancelled.
# prolog_epilog.html "Failure handling".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

touch "$RECORDS/fail.prologslurmctld"
submit alice
await_reason "$JOB" BeginTime
run as alice srun -Q true
expect "1 srun: PrologSlurmctld failed, job killed" "$RC $ERR"
expect "" "$(find "$RECORDS" -name 'prolog.*')" "prologs of nodes"
rm "$RECORDS/fail.prologslurmctld"
await_restart "$JOB"
expect_part SLURM_JOB_RESTART_COUNT=1 "$(cat "$RECORDS/prologslurmctld.$JOB")"
