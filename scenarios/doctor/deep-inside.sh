#!/bin/bash
# An ordinary user runs `muster doctor --deep` on a private cluster inside a job.
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

run as alice sbatch --wait -N2 -c2 --ntasks-per-node=1 --mem=2000 -o out \
  --wrap 'muster inside --controllers 3 muster doctor --deep --failover --report report'
expect 0 "$RC" "the exit code after $(grep -v '^ok ' out)"
for part in 'ok steps n[1-2]:' 'ok processes n[1-2]:' 'ok failover'; do
  expect_part "$part" "$(tr -s ' ' <report)"
done
