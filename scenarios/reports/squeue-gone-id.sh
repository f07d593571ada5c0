#!/bin/bash
# squeue -j of one id that does not exist fails and says so; of two ids it is an empty list and success. Pollers rely on
# both.
# Source: github aiidateam/aiida-core#4332, MatterMiners/tardis#326, fractal-analytics-platform/fractal-server#1681
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

out=$(squeue -h -j 99999991 2>&1) && wrong "one unknown id: exit 0"
[[ $out == *"Invalid job id specified"* ]] || wrong "one unknown id says: $out"
out=$(squeue -h -j 99999991,99999992 2>&1) || wrong "two unknown ids: exit $?"
[ -z "$out" ] || wrong "two unknown ids say: $out"
