#!/bin/bash
# Directories, files, arguments and variables reach a job unchanged, also if they are not UTF-8.
# execve(2)
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

NAME=$(printf 'gr\366\337e')
mkdir -m 777 "$NAME"
cd "$NAME" || exit 1
echo here >mark
run as alice srun -Q cat mark "../$NAME/mark"
expect $'here\nhere' "$OUT"
run as alice env "VALUE=$NAME" srun -Q printenv VALUE
expect "$NAME" "$OUT"
# shellcheck disable=SC2016
printf '#!/bin/sh\n#SBATCH -J %s -o %%x.out\necho "$1" "$SLURM_JOB_NAME"; cat mark\n' "$NAME" >"$NAME.sh"
JOB=$(new_job alice "$NAME.sh" "$NAME")
await_state "$JOB" COMPLETED
expect "$NAME $NAME"$'\nhere' "$(cat "$NAME.out")"
expect 'gr??e' "$(queued "$JOB" %j)"
