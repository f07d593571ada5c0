#!/bin/bash
# srun -n1 in a job of two nodes runs one task on one node, with a warning at most
# Source: github radical-cybertools/radical.pilot#2109, JuliaParallel/SlurmClusterManager.jl#63
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -N2 --ntasks-per-node=2 -o out -e err --wrap 'srun -n1 echo one; echo "rc $?"; srun -n3 echo three; echo "rc $?"')
eventually 50 is_over "$id" || wrong "did not end: $(cat out err)"
[ "$(cat out)" = "one
rc 0
three
three
three
rc 0" ] || wrong "$(cat out err)"
