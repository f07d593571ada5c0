#!/bin/bash
# An array with %1 runs one task at a time; ArrayTaskThrottle=0 lets the rest go
# Source: centre FAQs: changing the % of a submitted array
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -a 1-5%1 -o /dev/null --wrap 'sleep 40')
one() { [ "$(squeue -h -r -t R -j "$id" | wc -l)" = 1 ]; }
eventually 30 one || wrong "did not start"
sleep 2
one || wrong "$(squeue -h -r -t R -j "$id" | wc -l) run at once"
[ "$(squeue -h -t PD -j "$id" -o %r)" = JobArrayTaskLimit ] || wrong "reason $(squeue -h -t PD -j "$id" -o %r)"
scontrol update JobId="$id" ArrayTaskThrottle=0 || wrong "update: exit $?"
all() { [ "$(squeue -h -r -t R -j "$id" | wc -l)" = 5 ]; }
eventually 20 all || wrong "after the change $(squeue -h -r -t R -j "$id" | wc -l) run"
