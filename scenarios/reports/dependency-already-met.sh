#!/bin/bash
# A job whose dependency is already met when it is submitted starts as soon as any other
# Source: github ROCm/spur#259, desihub/desispec#2682; centre FAQs: chains of jobs, --dependency=singleton
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

done=$(new_job root --wait -o /dev/null --wrap true)
eventually 20 is_over "$done" || wrong "did not end"
for dep in "afterok:$done" "afterany:$done" singleton; do
  s=$SECONDS
  id=$(new_job root -J "alone$RANDOM" -d "$dep" -o /dev/null --wrap true)
  eventually 15 is_state "$id" COMPLETED || wrong "-d $dep: after 15 s on an idle cluster still $(squeue -h -j "$id" -o '%t %r %E')"
done
