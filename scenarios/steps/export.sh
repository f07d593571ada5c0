#!/bin/bash
# --export: ALL (the default) gives all, NONE a login's environment, a list exactly that; SLURM_EXPORT_ENV hands the
# choice on to srun.
# sbatch(1) --export. With ALL a value given wins over the caller's (the manual says the contrary; 22.05.8 does this).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

export AA=1 BB=2
srun=$(command -v srun) # a login's PATH may not have it
try() {
  local j
  j=$(new_job alice "$@" -o out --wrap 'echo "$AA|$BB|$CC|$SLURM_EXPORT_ENV|${HOME:+home}"; '"$srun"' -Q /bin/bash -c "echo \"\$AA|\$BB|\$CC\""')
  await_end "$j" 40
  tr '\n' '~' <out
}
expect "1|2|||home~1|2|~" "$(try)" "default"
expect "1|2|||home~1|2|~" "$(try --export=ALL)" "ALL"
expect "1|7||AA,BB=7|home~1|7|~" "$(try --export=AA,BB=7)" "AA,BB=7"
expect "1|9|x|ALL,BB=9,CC=x|home~1|9|x~" "$(try --export=ALL,BB=9,CC=x)" "ALL,BB=9,CC=x"
expect "|||NONE|home~||~" "$(try --export=NONE)" "NONE"
