#!/bin/bash
# An id of DRMAA carries its cluster, so no action reaches the job that has the same number in another one.
# docs/using/other-tools.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clusters.sh"
need cc
start_clusters
cp "$BUILT/libdrmaa.so" "$BIN" || exit 1
must cc -o drmaa "$SCENARIOS/clusters/drmaa.c" -L"$BIN" -Wl,-rpath,"$BIN" -ldrmaa
SUSPEND=0 RESUME=1 HOLD=2 RELEASE=3 TERMINATE=4 INVALID_JOB=18
# The jobs of beta come first.
queues() { squeue -M all -h -r -t PD,R,S -S i -o %i:%t:%Q | words sed 's/:0$/:held/; s/:[0-9]*$//'; }

expect "1 1.beta" "$(./drmaa run '') $(./drmaa run --clusters=beta)" "the ids"
await 30 "1:R 1:R" queues
expect "2_1 2_2" "$(words ./drmaa bulk --begin=now+1hour)" "tasks"
expect "2_1.beta 2_2.beta" "$(SLURM_CLUSTERS=beta words ./drmaa bulk --begin=now+1hour)" "tasks in beta"
untouched="1:R 2_1:PD 2_2:PD"

# No action takes an id that is empty, unknown, or for several jobs.
for action in $SUSPEND $RESUME $HOLD $RELEASE $TERMINATE; do
  for id in '' ',' ' ' 9 9.beta 1. .beta 1.all 1.beta,pol 1.nosuch 1,2 2_9; do
    expect $INVALID_JOB "$(./drmaa "$action" "$id")" "action $action for '$id'"
  done
  expect 0 "$(./drmaa "$action" DRMAA_JOB_IDS_SESSION_ALL)" "action $action for a session without jobs"
done
expect "$untouched $untouched" "$(queues)" "after the refusals"

# Each action acts in the cluster of its id.
while read -r action id wanted; do
  must ./drmaa "$action" "$id"
  expect "0 $wanted $untouched" "$OUT $(queues)" "action $action for $id"
done <<CASES
$SUSPEND 1.beta 1:S 2_1:PD 2_2:PD
$RESUME 1.beta $untouched
$HOLD 2_1.beta 1:R 2_1:PD:held 2_2:PD
$RELEASE 2_1.beta $untouched
$TERMINATE 1.beta 2_1:PD 2_2:PD
CASES
expect "0 2_1:PD 2_2:PD 1:R 2_2:PD" "$(SLURM_CLUSTERS=all ./drmaa $TERMINATE 2_1) $(queues)" "an id without a cluster"
