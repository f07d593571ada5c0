#!/bin/bash
# scontrol hold, release and requeuehold: the job waits with the right reason, keeps its id, and starts on release
# Source: github ROCm/spur#629, ArjunaCluster/ArjunaUsers#63, burrmill/burrmill#15
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --requeue -o /dev/null --wrap 'sleep 40')
eventually 30 is_state "$id" RUNNING || wrong "did not start"
scontrol requeuehold "$id" || wrong "exit $?"
held() { [[ $(squeue -h -j "$id" -o '%t %r') =~ ^PD\ (JobHeldUser|JobHeldAdmin|job\ requeued\ in\ held\ state)$ ]]; }
eventually 20 held || wrong "after requeuehold: $(squeue -h -t all -j "$id" -o '%t %r')"
a=$(new_job root -a 1-2 -o /dev/null --wrap true --hold)
scontrol release "$a" || wrong "release of an array: exit $?"
eventually 30 is_over "$a" || wrong "released array: $(squeue -h -j "$a" -o '%t %r')"
