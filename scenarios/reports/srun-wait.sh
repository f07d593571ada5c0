#!/bin/bash
# srun --wait=3 ends the remaining tasks three seconds after the first one ended; without it they run on
# Source: github NatLabRockies/torc#318, open-mpi/ompi#3331
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

s=$SECONDS
timeout 50 srun -n2 --wait=3 sh -c '[ $SLURM_PROCID = 1 ] || exec sleep 45' >out 2>&1
t=$((SECONDS - s))
[ $t -lt 20 ] || wrong "--wait=3 took $t s: $(cat out)"
srun -n2 sh -c '[ $SLURM_PROCID = 1 ] || { sleep 6; echo whole; }' >out2 2>&1
grep -q whole out2 || wrong "without --wait: $(cat out2)"
