#!/bin/bash
# A #SBATCH line of many thousand characters is read whole: all 600 dependencies count
# Source: github SchedMD/slurm#141 (pull request): jobs had fewer dependencies than given
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

first=$(new_job root --hold -o /dev/null --wrap true)
last=$(new_job root --hold -o /dev/null --wrap true)
list=$(for _ in $(seq 600); do printf ':%s' "$first"; done)
printf '#!/bin/bash\n#SBATCH -o /dev/null\n#SBATCH --dependency=afterany%s:%s\ntrue\n' "$list" "$last" >job
id=$(new_job root job) || wrong "refused"
scancel "$first"
sleep 3
[ "$(squeue -h -j "$id" -o '%T %r')" = "PENDING Dependency" ] || wrong "the last dependency is still there, but the job is $(squeue -h -t all -j "$id" -o '%T %r')"
