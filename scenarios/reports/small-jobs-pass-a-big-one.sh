#!/bin/bash
# A job that waits for the whole cluster does not keep short small jobs from free nodes
# Source: github kubernetes-retired/kube-batch#561, ROCm/spur#43
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

n=$(sinfo -h -N -o %N | sort -u | wc -l)
long=$(new_job root -t 30 -o /dev/null --wrap 'sleep 55')
eventually 30 is_state "$long" RUNNING || wrong "did not start"
big=$(new_job root -t 10 -N"$n" --exclusive -o /dev/null --wrap true)
sleep 1
small=$(new_job root -t 1 -o /dev/null --wrap true)
eventually 45 is_state "$small" COMPLETED || wrong "the small job is $(squeue -h -t all -j "$small" -o '%T %r'), the big one $(squeue -h -t all -j "$big" -o '%T %r')"
[[ $(squeue -h -j "$big" -o '%T %r') =~ ^PENDING\ (Resources|Priority)$ ]] || wrong "big: $(squeue -h -t all -j "$big" -o '%T %r')"
