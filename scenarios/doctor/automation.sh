#!/bin/bash
# The advice about automatic actions works. The warning about a decision goes when that is no longer recent.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
give_clocks
write_site_files() { put_program "$BIN/prolog"; }
start_site plain Prolog=/run/scenario/bin/prolog SlurmctldParameters=enable_expedited_requeue

must muster automation pause --why cables
advised 'warning automation cluster: Automatic actions were paused' \
  'jobs of a dead node wait until you run "muster automation resume"'
must muster automation resume
await_cure

must muster automation report-only hang
advised 'warning automation cluster: these rules only report .*hang' \
  'to let one act, run "muster automation enforce RULE"'
must muster automation enforce hang
await_cure

# The job could not start again, so it stays on its failing node until the obstacle has gone.
submit alice -t 60 --auto-resume
await_state "$JOB" RUNNING
node=$(queued "$JOB" %N)
must scontrol update PartitionName=debug MaxTime=10
must scontrol update NodeName="$node" State=FAIL Reason=fan
advised 'warning automation .*its next run would wait' 'remove that obstacle, or let the job run to its end'
must scontrol update PartitionName=debug MaxTime=INFINITE
await 60 1 shown job "$JOB" Restarts
cancel "$JOB"
must scontrol update NodeName="$node" State=RESUME

put_program "$BIN/prolog" 'exit 1'
for node in n1 n2 n3 n4; do
  submit alice -w $node --no-requeue
  await_state "$JOB" FAILED
done
advised 'warning automation .*drained 3 nodes' \
  "read the node's log, and drain the node yourself if the job is not the cause"
node=$(findings | sed -n 's/.*cluster: \(n.\) was not drained.*/\1/p')
await 10 "*$BIN/prolog*" cat "$DIR/log/$node.out"
must scontrol update NodeName="$node" State=DRAIN Reason=prolog

kill_daemons c1
shift_clocks +12m c1
start_again c1
FINDING='warning automation' await_cure
