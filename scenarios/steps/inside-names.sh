#!/bin/bash
# Inside, a job keeps each name of the site that it asks for, and each filter selects only the jobs with its name.
# Muster's own: docs/using/inside.md
# shellcheck disable=SC2016
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/inside.sh"
start_site outer

submit_inside names -w n1 -c2 <<'SCRIPT'
submit() { sbatch -Q -o /dev/null -b now+1day --wrap true "$@"; }
show() { echo "$1=$("${@:2}" 2>&1 | xargs)"; }
submit -J plain
submit -J partition -p short,long
submit -J account -A Lab
submit -J qos -q High
submit -J nodes -x 'gpu[07-09],other' -C 'fast|skylake' --prefer CPU_GEN:RME --reservation course
for filter in -pshort -plong -Alab -qhigh -pmain; do show "squeue$filter" squeue -h -o %j -S i "$filter"; done
show excluded sh -c 'squeue -h -w gpu07; scancel -w gpu07; sinfo -h -N -n gpu07'
show kept squeue -h -n nodes -o '%x %f'
show together sh -c 'for n in 1 2 3 4 5 6; do sbatch --test-only -x "x[$n-$((n + 2))]" -q same --wrap true 2>&1 & done | grep -c "to start"'
show sinfo sinfo -h -p short -o '%P %N'
show all sinfo -h -o %N
show feature sbatch -C skylake --wrap true
show step salloc -Q -p debug srun -x gpu10 echo ran
scontrol update JobName=plain Partition=later QOS=low
show updated squeue -h -p later -q low -o %j
for filter in -plong -Alab -qhigh; do scancel "$filter" && show "scancel$filter" squeue -h -o %j -S i; done
for name in a b; do sbatch -Q -W -o /dev/null -J $name -p p$name -A a$name -q q$name -C "fast|x$name" --wrap true; done
for filter in -rpa -Aaa -qqa -Cxa -Ngpu07; do show "sacct$filter" sacct -nX -o jobname "$filter"; done
scancel --me
SCRIPT
await_end names
expect "squeue-pshort=partition
squeue-plong=partition
squeue-Alab=account
squeue-qhigh=qos
squeue-pmain=plain account qos nodes
excluded=
kept=gpu[07-09],other fast|skylake
together=6
sinfo=short n1
all=n1
feature=sbatch: error: Batch job submission failed: Requested node configuration is not available
step=ran
updated=plain
scancel-plong=plain account qos nodes
scancel-Alab=plain qos nodes
scancel-qhigh=plain nodes
sacct-rpa=a
sacct-Aaa=a
sacct-qqa=a
sacct-Cxa=a
sacct-Ngpu07=
exit 0" "$(without_progress names.out)"
