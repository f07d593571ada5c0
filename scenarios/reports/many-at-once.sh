#!/bin/bash
# Fifty sbatch at once get fifty ids, and every job runs once
# Source: operators: duplicate jobs, lost jobs under load; github ROCm/spur#43, jupyterhub/batchspawner#176
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

for i in $(seq 50); do sbatch --parsable -o /dev/null --wrap "echo $i >>$WORK/ran" >>ids 2>>err & done
wait
[ "$(sort -u ids | wc -l)" = 50 ] || wrong "$(sort -u ids | wc -l) ids: $(sort -u err | head -3)"
none() { [ -z "$(squeue -h -j "$(paste -sd, ids)")" ]; }
eventually 50 none || wrong "after 50 s: $(squeue -h -j "$(paste -sd, ids)" -o '%i %t %r' | head -3)"
[ "$(sort -n ran | tr '\n' ' ')" = "$(seq 50 | tr '\n' ' ')" ] || wrong "ran: $(sort -n ran | uniq -c | awk '$1 != 1')"
