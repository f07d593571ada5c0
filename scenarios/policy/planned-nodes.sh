#!/bin/bash
# A free node that is kept for a waiting job is planned, until that job is gone.
# sinfo(1): NODE STATE CODES
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

submit bob -w n1 --exclusive -t 60
await_state "$JOB" RUNNING
submit alice -w 'n[1-2]' --exclusive -t 60
await 40 planned sinfo -h -n n2 -o %T
expect idle "$(sinfo -h -n n3 -o %T)"
cancel "$JOB"
await 15 idle sinfo -h -n n2 -o %T
