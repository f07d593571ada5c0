#!/bin/bash
# More nodes than MaxFences fall silent at once. None is switched off, although FenceDelay is 0.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
start_machines 3 MaxFences=2 "NodeName=n[1-3] $IPMI" || exit 1
run_writer

for node in n1 n2 n3; do cut_network $node; done
await 30 'held back; level 0; storm guard*' fence_of n1
expect_first_attempt_alone "while the network is down"
for node in n1 n2 n3; do mend_network $node; done
await 30 'cancelled*' fence_of n1
expect 1 "$(machine n1 power)"
