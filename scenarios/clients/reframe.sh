#!/bin/bash
# ReFrame runs a test of a fixed size and one that takes all idle nodes, with its backends for sacct and for squeue.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool reframe
start_clients_site
for scheduler in slurm squeue; do
  must env SCHEDULER=$scheduler reframe -C reframe_site.py -c reframe_tests.py --run
  expect_part 'Ran 2/2 test case(s) from 2 check(s) (0 failure(s)' "$OUT" $scheduler
done
