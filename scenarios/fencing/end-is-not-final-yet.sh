#!/bin/bash
# A node dies, and the script of an ordinary job fails before the cluster knows of that. The job may run again, so no
# listing calls it FAILED: a workflow tool that polls would submit a copy.
# docs/operating/failed-nodes.md
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
SLURMD_TIMEOUT=24
start_machines 3 || exit 1
must sbatch --parsable -N2 -o out --wrap 'srun sh -c "echo up; exec sleep 1000" & until rm noticed; do sleep 0.2; done 2>&-; exit 1'
job=$OUT
await 30 2 grep -c up out

crash n2
touch noticed
await 15 COMPLETING squeue -h -j "$job" -o %T
expect RUNNING "$(sacct -nXP -j "$job" -o State)" "sacct before the verdict"
expect '' "$(sacct -nX -j "$job" -s FAILED -S now-1hour -E now)" "sacct --state=FAILED"

await 60 'down*' sinfo -h -n n2 -o %T
must muster node confirm-dead n2 --why "it is off"
await 30 1 squeue -h -j "$job" -O RestartCnt:
