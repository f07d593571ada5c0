#!/bin/bash
# With muster_suspect_nodes, a node on which the jobs of two users fail at once is drained, if they do well elsewhere.
# docs/operating/failed-nodes.md
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmctldParameters=muster_suspect_nodes

study() { submit "$1" -J study "${@:2}" --wrap '[ $SLURMD_NODENAME != n1 ]'; }
for user in alice bob; do
  study $user -w n2
  await_state "$JOB" COMPLETED
done
for user in alice alice alice alice; do
  study $user -w n1
  await_state "$JOB" FAILED
done
await 15 'idle none' sinfo -h -n n1 -o '%T %E'
study bob -w n1
await 15 'drained Fails jobs: 3,4,5,6,7 of 2 users failed at once' sinfo -h -n n1 -o '%T %E'
