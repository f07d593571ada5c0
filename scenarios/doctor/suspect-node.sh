#!/bin/bash
# A node that perhaps fails jobs returns by itself after its pause, as the doctor says.
# It takes a minute.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain SlurmctldParameters=muster_suspect_nodes
study() { submit "$1" -J study -w "$2" --wrap false; }

# Each user has a job that waits, so nothing shows yet that the same work succeeds elsewhere.
submit carol -w n2 --exclusive
await_state "$JOB" RUNNING
for user in alice bob; do study $user n2; done
for user in alice bob alice bob; do
  study $user n1
  await_state "$JOB" FAILED
done
advised 'FAILED nodes n1: Fails jobs, perhaps' \
  'find out why these jobs have failed; the node returns by itself after a pause'
await 180 idle sinfo -hn n1 -o %T
await_service n1
