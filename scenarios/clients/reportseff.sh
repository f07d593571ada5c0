#!/bin/bash
# reportseff finds a completed job by its id, by its user, and by its output file.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool reportseff
start_clients_site
must sbatch --parsable --wait -n1 -t2 --mem=100 -J eff -o %x_%j.out --wrap 'sleep 3'
job=$OUT
await 15 "*$job *COMPLETED*" reportseff "$job"
must reportseff --format jobid,state,elapsed,cpueff,memeff,timeeff,ReqMem,AllocTRES --since d=1 -u root
expect_match ".* $job +COMPLETED .* 100M .*" "$OUT"
must reportseff .
expect_part "eff_$job" "$OUT"
