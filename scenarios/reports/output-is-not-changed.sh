#!/bin/bash
# 20 MB of binary output through srun arrive unchanged, also from four tasks to a file each
# Source: github FairRootGroup/DDS#490, gromacs and HPC FAQs on lost output
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

head -c 20000000 /dev/urandom >data
want=$(md5sum <data)
got=$(srun -n1 cat "$WORK/data" | md5sum)
[ "$got" = "$want" ] || wrong "to a pipe: $got"
srun -n4 -o "$WORK/copy.%t" cat "$WORK/data" || wrong "exit $?"
for t in 0 1 2 3; do [ "$(md5sum <copy.$t)" = "$want" ] || wrong "copy.$t differs, $(stat -c %s copy.$t) bytes"; done
got=$(srun -n1 md5sum <data)
[ "$got" = "$want" ] || wrong "from standard input: $got"
