#!/bin/bash
# A script with DOS line breaks is refused with a text that says why
# Source: github earthlab/rslurm#84, #85
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '#!/bin/bash\r\n#SBATCH --time=10\r\necho hi\r\n' >job
out=$(sbatch --hold job 2>&1) && wrong "taken: $out"
[[ $out == *"DOS line breaks"* ]] || wrong "says: $out"
printf 'echo no shebang\n' >job2
out=$(sbatch --hold job2 2>&1) && wrong "taken without a first line of #!: $out"
[[ $out == *"does not look like a batch script"* ]] || wrong "says: $out"
