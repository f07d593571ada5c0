#!/bin/bash
# #PBS lines of scripts brought from Torque count where no option says otherwise (unless --ignore-pbs)
# Source: man sbatch (--ignore-pbs); centre FAQs on moving from Torque; wiki.helsinki.fi (SBATCH_IGNORE_PBS)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '#!/bin/bash\n#PBS -N fromtorque\n#PBS -l walltime=00:07:00\n#PBS -l nodes=2:ppn=2\ntrue\n' >job
id=$(new_job root --hold -o /dev/null job) || wrong "refused"
[ "$(squeue -h -j "$id" -o '%j|%l|%D|%C')" = 'fromtorque|7:00|2|4' ] || wrong "$(squeue -h -j "$id" -o '%j|%l|%D|%C')"
id=$(new_job root --hold --ignore-pbs -o /dev/null job)
[ "$(squeue -h -j "$id" -o '%j')" = job ] || wrong "--ignore-pbs: $(squeue -h -j "$id" -o '%j')"
