#!/bin/bash
# --multi-prog: ranks, ranges, lists and *; %t is the rank and %o its offset in the line. A wrong file starts nothing.
# srun(1) MULTIPLE PROGRAM CONFIGURATION.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

printf '%s\n' '# comment' '0 echo a %t %o' "1,3 echo b %t %o '%t'" '* echo c %t %o' >programs
must srun -Q -l --multi-prog programs more
expect "0: a 0 0 more 1: b 1 0 %t more 2: c 2 2 more 3: b 3 1 %t more" "$(sort <<<"$OUT" | xargs)"
refusal() {
  printf '%s\n' "$@" >wrong
  srun -Q -n4 --multi-prog wrong 2>&1 | sed 's/srun: error: //' | one_line
}
expect "Configuration file wrong invalid, no record for task id 1" "$(refusal '0,2-3 true')"
expect "Invalid task id, 9 >= ntasks / Line 1 of configuration file wrong invalid" "$(refusal '0-9 true')"
expect "Duplicate record for task 1 / Line 2 of configuration file wrong invalid" "$(refusal '0-3 true' '1 true')"

printf '%s\n' "0 sh -c 'printf one; touch half; until grep -q two out; do sleep 0.1; done; echo'" \
  "1 sh -c 'until [ -e half ]; do sleep 0.1; done; echo two'" >halves
srun -Q --multi-prog halves >out
expect "two one" "$(xargs <out)" "lines of tasks do not mix"
