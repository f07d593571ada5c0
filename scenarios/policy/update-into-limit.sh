#!/bin/bash
# A job cannot be moved into a QOS whose limit of submitted jobs is reached, nor get a workload key that its user lacks.
# sacctmgr(1): MaxSubmitJobsPU; slurm.conf(5): AccountingStorageEnforce
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang

add_qos pq maxsubmitjobspu=1
add_account pa grpsubmitjobs=2
add_user alice pa qos=normal,pq
submit alice --hold
first=$JOB
submit alice --hold
must as alice scontrol update jobid=$first qos=pq
run as alice scontrol update jobid=$JOB qos=pq
expect "1 normal" "$RC $(shown job $JOB QOS)"
run as alice scontrol update jobid=$JOB wckey=other
expect_part "Invalid wckey specification" "$ERR"
