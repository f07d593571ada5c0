#!/bin/bash
# The exact poll of Nextflow: squeue -h -o '%i %t' -t all -p QUEUE -u USER names failed, done, cancelled and waiting
# jobs by their compact codes
# Source: github nextflow-io/nextflow#193, #316, #5298
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

p=$(sinfo -h -o %P | sed -n 's/\*$//p' | head -1)
ok=$(new_job root -p "$p" -o /dev/null --wrap true) bad=$(new_job root -p "$p" -o /dev/null --wrap 'exit 3')
wait=$(new_job root -p "$p" --hold -o /dev/null --wrap true) gone=$(new_job root -p "$p" --hold -o /dev/null --wrap true)
scancel "$gone"
eventually 30 is_over "$ok" && eventually 30 is_over "$bad" || wrong "did not end"
list=$(squeue --noheader -o '%i %t' -t all -p "$p" -u "$(id -un)") || wrong "exit $?"
for want in "$ok CD" "$bad F" "$wait PD" "$gone CA"; do grep -qx "$want" <<<"$list" || wrong "no line '$want' in: $(tail -5 <<<"$list" | tr '\n' ';')"; done
