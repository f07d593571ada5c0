#!/bin/bash
# Names with a bar, carets, spaces, quotes and letters beyond ASCII come back as given, in squeue, scontrol and sacct
# Source: github eth-cscs/firecrest-v2#148, aiidateam/aiida-core#7554, hu-macsy/simexpal#183
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

names=('crazy|name' 'test^^^run' 'two words' 'müsli-Lauf-ß' '100%' "it's so") ids=()
for name in "${names[@]}"; do ids+=("$(new_job root -J "$name" --hold -o /dev/null --wrap true)"); done
for n in "${!names[@]}"; do
  name=${names[n]} id=${ids[n]}
  [ -n "$id" ] || wrong "refused: $name"
  [ "$(squeue -h -j "$id" -o %j)" = "$name" ] || wrong "squeue: '$(squeue -h -j "$id" -o %j)' for '$name'"
  scontrol show job "$id" | grep -qF "JobName=$name" || wrong "scontrol: $(scontrol show job "$id" | head -1)"
  [ "$(squeue -h --name "$name" -o %i | tail -1)" = "$id" ] || wrong "--name '$name' finds: $(squeue -h --name "$name" -o %i)"
  acct() { [ "$(sacct -n -X -P -j "$id" -o JobName)" = "$name" ]; }
  eventually 10 acct || wrong "sacct: '$(sacct -n -X -P -j "$id" -o JobName)' for '$name'"
done
