#!/bin/bash
# A job waits until its licences are free (reason Licenses); more than there are, and unknown names, are refused.
# sbatch(1) --licenses; licenses.html; scontrol(1) show licenses. The site has matlab:4, ansys:2.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice -L matlab:3 --wrap 'sleep 60')
await_state "$a" RUNNING
expect matlab:3 "$(shown job "$a" Licenses)"
b=$(new_job alice -L matlab:2,ansys --wrap 'sleep 60')
await_reason "$b" Licenses
expect "LicenseName=matlab Total=4 Used=3 Free=1 Reserved=0 Remote=no" "$(scontrol show licenses matlab | xargs)"
scancel "$a"
await_state "$b" RUNNING
expect "Total=2 Used=1 Free=1" "$(scontrol show licenses ansys | grep -o 'Total=.*Free=[0-9]*')"
e() { as alice sbatch -L "$1" --wrap true 2>&1 | tail -1; }
expect "sbatch: error: Batch job submission failed: Invalid license specification" "$(e nosuch)"
expect "sbatch: error: Batch job submission failed: Invalid license specification" "$(e matlab:5)"
