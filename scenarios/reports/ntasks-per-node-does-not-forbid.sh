#!/bin/bash
# srun -n 4 -c 2 in a job with --ntasks-per-node=1 -c 8 runs, with a warning: hybrid scripts change their layout from
# step to step
# Source: github JuliaParallel/SlurmClusterManager.jl#63, radical-cybertools/radical.pilot#2109
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -N2 --ntasks-per-node=1 -c4 -o out -e err --wrap 'srun -n4 -c2 sh -c "echo \$SLURM_NODEID" | sort | tr "\n" " "')
eventually 50 is_over "$id" || wrong "did not end"
[ "$(cat out)" = '0 0 1 1 ' ] || wrong "$(cat out err)"
