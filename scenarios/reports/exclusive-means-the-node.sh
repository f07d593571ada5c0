#!/bin/bash
# A job with --exclusive holds all processors of its node; nothing else starts there although it asked for one
# Source: github ROCm/spur#147, #150, ComputationalRadiationPhysics/picongpu#3152
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

node=$(sinfo -h -N -t idle -o %N | tail -1)
c=$(sinfo -h -N -n "$node" -o %c | head -1)
id=$(new_job root --exclusive -n1 -w "$node" -o /dev/null --wrap 'sleep 40')
eventually 30 is_state "$id" RUNNING || wrong "did not start"
[ "$(shown job "$id" NumCPUs)" = "$c" ] || wrong "NumCPUs=$(shown job "$id" NumCPUs), the node has $c"
alloc() {
  scontrol show node "$node" >/dev/null
  [ "$(sinfo -h -N -n "$node" -o '%T %C' | sort -u)" = "allocated $c/0/0/$c" ]
}
eventually 5 alloc || wrong "$(sinfo -h -N -n "$node" -o '%T %C' | sort -u)"
other=$(new_job root -w "$node" -n1 -o /dev/null --wrap true)
sleep 4
[[ $(squeue -h -j "$other" -o '%t %r') =~ ^PD\ (Resources|Priority|None)$ ]] || wrong "beside it: $(squeue -h -t all -j "$other" -o '%t %r')"
