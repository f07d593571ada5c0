#!/bin/bash
# Limits of the submitting shell (ulimit) hold in the job, or the log says that they could not
# Source: github CWorthy-ocean/C-Star#644; centre FAQs 'ulimit -s unlimited', PropagateResourceLimits
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(
  ulimit -S -n 512
  ulimit -S -s 4096
  new_job root -o out --wrap 'ulimit -S -n; ulimit -S -s; srun sh -c "ulimit -S -n"'
)
eventually 40 is_over "$id" || wrong "did not end"
[ "$(cat out)" = "512
4096
512" ] || wrong "$(cat out)"
