#!/bin/bash
# Snakemake's executor for Slurm runs three jobs, and then one that needs their files.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool snakemake
start_clients_site
cat >Snakefile <<'END'
rule sum:
    input: expand("part{n}.txt", n=[1, 2, 3])
    output: "sum.txt"
    resources: mem_mb=1000, runtime=5
    shell: "awk '{{ sum += $1 }} END {{ print sum }}' {input} >{output}"
rule part:
    output: "part{n}.txt"
    resources: mem_mb=1000, runtime=5
    shell: "echo {wildcards.n} >{output}"
END
must snakemake --executor slurm -j 3 --default-resources slurm_account=test slurm_partition=debug --slurm-init-seconds-before-status-checks 3
expect 6 "$(cat sum.txt)"
expect "COMPLETED COMPLETED COMPLETED COMPLETED" "$(words sacct -nPX -o state)"
