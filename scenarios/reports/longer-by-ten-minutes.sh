#!/bin/bash
# scontrol update TimeLimit=+10 and =-5 change the limit by that much
# Source: centre FAQs: extending a running job; man scontrol
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -t 10 -o /dev/null --wrap 'sleep 30')
eventually 30 is_state "$id" RUNNING || wrong "did not start"
scontrol update JobId="$id" TimeLimit=+10 || wrong "+10: exit $?"
[ "$(squeue -h -j "$id" -o %l)" = 20:00 ] || wrong "10 + 10 is $(squeue -h -j "$id" -o %l)"
scontrol update JobId="$id" TimeLimit=+1:00:00 && [ "$(squeue -h -j "$id" -o %l)" = 1:20:00 ] || wrong "+1:00:00 is $(squeue -h -j "$id" -o %l)"
scontrol update JobId="$id" TimeLimit=-5 && [ "$(squeue -h -j "$id" -o %l)" = 1:15:00 ] || wrong "-5 is $(squeue -h -j "$id" -o %l)"
