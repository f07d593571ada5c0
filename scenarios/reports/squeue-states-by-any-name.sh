#!/bin/bash
# squeue -t takes states in any case, long and compact, also configuring and completing
# Source: github SchedMD/slurm#7 (pull request), vpenso/prometheus-slurm-exporter#9
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold -o /dev/null --wrap true)
for s in pd PD pending Pending PENDING,configuring pd,cg,CF,completing; do
  [ "$(squeue -h -t "$s" -j "$id" -o %i 2>&1)" = "$id" ] || wrong "-t $s: $(squeue -h -t "$s" -j "$id" -o %i 2>&1)"
done
squeue -t nosuchstate >/dev/null 2>&1 && wrong "a state that does not exist is taken"
exit 0
