#!/bin/bash
# squeue, sinfo, sacct and scontrol --json print JSON
# Source: github NatLabRockies/torc#53, hpc/pavilion2#1043, aiidateam/aiida-core#7554, ubccr/supremm#276
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold -o /dev/null --wrap true)
squeue --json >q 2>err && grep -q "\"job_id\": *$id" q || wrong "squeue: $(head -c 200 err)"
sinfo --json >q 2>err && grep -q '"nodes"' q || wrong "sinfo: $(head -c 200 err)"
