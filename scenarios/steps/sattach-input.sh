#!/bin/bash
# sattach shows earlier output, sends input, filters by task, and ends with the step's exit code. Only for its owner.
# sattach(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

as alice srun -Q -N2 bash -c 'echo early; read -r line; echo "$line"; exit 3' < <(sleep 300) >out 2>err &
eventually 15 has_lines out 2
end_step
run as bob sattach 1.0
expect_match "1 .*Access/permission denied" "$RC $OUT$ERR"
echo typed | as alice sattach -l --output-filter=1 1.0 >seen
expect "3 1: early 1: typed" "$? $(xargs <seen)"
