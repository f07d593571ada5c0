#!/bin/bash
# srun --prolog runs before the step and --epilog after it, once, where srun runs.
# srun(1) --prolog, --epilog.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

printf '#!/bin/sh\necho "pro $SLURM_STEP_ID" >>log\n' >pro
printf '#!/bin/sh\necho epi >>log\n' >epi
chmod +x pro epi
srun -Q -w n1 -n2 --prolog="$WORK/pro" --epilog="$WORK/epi" bash -c 'echo task >>log'
expect "pro task task epi" "$(cut -d' ' -f1 log | xargs)"
