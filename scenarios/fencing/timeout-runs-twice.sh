#!/bin/bash
# With ProofOfDeath=timeout, as in Slurm, a job on a node that is cut off runs twice. This shows that the other
# scenarios of this folder can fail.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_writer 2 ProofOfDeath=timeout

must cut_network n1
await_second_attempt 30
expect_match '[1-9][0-9]*' "$(interleaved_lines)" "interleaved lines"
