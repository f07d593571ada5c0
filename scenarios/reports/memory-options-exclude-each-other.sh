#!/bin/bash
# --mem with --mem-per-cpu is refused with Slurm's words; inside a job with one of them, srun may use the other
# Source: github dask/dask-jobqueue#698, snakemake/snakemake#2912, snakemake/snakemake-executor-plugin-slurm#75
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

out=$(sbatch --hold --mem=100 --mem-per-cpu=50 --wrap true 2>&1) && wrong "taken: $out"
[[ $out == *"mutually exclusive"* ]] || wrong "says: $out"
id=$(new_job root -n2 --mem=400 -o out --wrap 'srun -n1 --mem-per-cpu=50 echo fine; srun -n1 --mem=50 echo fine')
eventually 40 is_over "$id" || wrong "did not end"
[ "$(without_step_waits out)" = "fine
fine" ] || wrong "$(cat out)"
