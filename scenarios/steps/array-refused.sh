#!/bin/bash
# Indices that are no numbers, a range backwards and indices from MaxArraySize on are refused.
# sbatch(1) --array; slurm.conf(5) MaxArraySize.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

max=$(conf MaxArraySize)
for a in 1,2,x 5-1 0-"$max" "$max"; do
  expect "sbatch: error: Batch job submission failed: Invalid job array specification rc=1" "$(as alice sbatch --array="$a" --wrap true 2>&1 | tail -1) rc=$(
    as alice sbatch --array="$a" --wrap true >/dev/null 2>&1
    echo $?
  )" "--array=$a"
done
j=$(new_job alice --hold --array=$((max - 1)) --wrap true)
expect "${j}_[$((max - 1))]" "$(squeue -h -j "$j" -o %i)" "the last one allowed"
k=$(new_job alice --hold --array=1,1,2 --wrap true)
expect "${k}_[1-2]" "$(squeue -h -j "$k" -o %i)" "given twice, run once"
