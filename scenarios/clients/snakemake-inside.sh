#!/bin/bash
# The guide's example: Snakemake runs in a private cluster inside a job. The job is interrupted, and the same lines resume it.
# It takes a minute or two.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
. "$(dirname "$0")/../lib/inside.sh"
use_tool snakemake
start_site outer
export HOME=$WORK USER=root

cat >Snakefile <<'END'
rule second:
    input: "first.txt"
    output: "second.txt"
    resources: mem_mb=100
    shell: "echo half >{output}; echo second >>starts; until [ -e go-on ]; do sleep 0.2; done; echo whole >{output}"
rule first:
    output: "first.txt"
    resources: mem_mb=100
    shell: "echo first >>starts; touch {output}"
END
# Snakemake would first look at its jobs after 40 seconds.
mkdir -p profiles/default
echo 'slurm-init-seconds-before-status-checks: 3' >profiles/default/config.yaml

submit_flow() {
  sed -n '/^sbatch .* -J flow /,/^END$/p' "$SCENARIOS/../docs/using/inside.md" >flow.sh
  must bash flow.sh
  JOB=${OUT##* }
}

submit_flow
await 60 'first second' words cat starts
must scontrol update JobId="$JOB" EndTime=now+1
await 30 TIMEOUT words sacct -nPX -j "$JOB" -o state

touch go-on
submit_flow
await 60 COMPLETED words sacct -nPX -j "$JOB" -o state
expect 'first second second' "$(words cat starts)" "the rules that have started"
expect whole "$(cat second.txt)"
