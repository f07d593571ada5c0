#!/bin/bash
# --mem=0 asks for all memory of the node; srun --mem=0 in a job takes nothing away from other steps
# Source: github dask/dask-jobqueue#497, aiidateam/aiida-core#6605, chapel-lang/chapel#13667,
# radical-cybertools/radical.pilot#2830
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

# A step ends only when all four run.
echo 'touch up.$1; for i in 1 2 3 4; do until [ -e up.$i ]; do sleep 0.1; done; done' >step
id=$(new_job root -n4 -N1 --mem=0 -o out --wrap 'for i in 1 2 3 4; do srun -n1 --exact --mem=0 sh step $i & done; wait')
eventually 50 is_over "$id" || wrong "did not end: $(cat out)"
node=$(shown job "$id" NodeList)
have=$(scontrol -o show node "$node" | grep -o 'RealMemory=[0-9]*' | cut -d= -f2)
got=$(sacct -n -X -P -j "$id" -o AllocTRES | grep -o 'mem=[^,]*' | cut -d= -f2)
case $got in *G) got=$(awk "BEGIN{printf \"%d\", ${got%G}*1024}") ;; *M) got=${got%M} ;; esac
[ "$((got * 100 / have))" -ge 99 ] || wrong "got $got of $have MB"
expect "up.1 up.2 up.3 up.4" "$(echo up.*)" "steps at once"
