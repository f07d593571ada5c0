#!/bin/bash
# Missing directories of output files are made, with the user's rights. If that is not possible, the job fails at once and the
# node stays in service.
# Source: github DataBiosphere/toil#4633, SckyzO/slurm_exporter#171, thasso/pyjip#12
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job alice -J nm/run -o 'logs/%x/%j.out' --wrap 'echo script; srun -o tasks/%t echo task; srun -o steps/all echo step')
await_state "$id" COMPLETED
expect 'script task step' "$(without_step_waits "logs/nm/run/$id.out" tasks/0 steps/all | xargs)"
expect alice "$(stat -c %U logs logs/nm tasks steps | sort -u)"

mkdir -m 755 closed
id=$(new_job alice -o closed/more/%j.out --wrap 'touch ran')
await_state "$id" FAILED
[ ! -e ran ] || wrong "it ran without its output"
await 15 idle sinfo -h -o %T
