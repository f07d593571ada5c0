#!/bin/bash
# A change that removes busy nodes names their jobs. Such a node is shown and watched until these have ended.
# docs/operating/nodes.md: Remove nodes
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmdTimeout=10
nodes() { words sinfo -hN -o '%N %T'; }

submit alice -w n2 --wrap "until [ -e $WORK/end ]; do sleep 0.2; done"
healthy=$JOB
submit alice -w n1,n3 --no-requeue
await_state "$healthy" RUNNING
await_state "$JOB" RUNNING
sed -i 's/n\[1-4\]/n1/; s/\[7001-7004\]/7001/' "$DIR/etc/plain.conf"
must scontrol reconfigure
expect_part "removed nodes still have jobs: $healthy,$JOB on n[2-3]." "$ERR"
await 15 'n1 mixed n2 draining n3 draining' nodes
expect 'Not in slurm.conf' "$(sinfo -hn n2 -o %E)"
expect "$healthy" "$(squeue -hw n2 -o %i)"
advised 'warning nodes n\[2-3\]: is not in slurm.conf, and still has jobs' \
  'keep its daemon running until they have ended: squeue -w NAME'

# The silent node is lost, and the other one keeps its job.
kill -STOP "$(cat "$DIR/run/n3.pid")"
await 30 '*It may still run on n3, which is lost*' muster why "$JOB"
advised 'FAILED nodes n3: is not in slurm.conf, still has jobs, and does not answer' \
  'if it is off: "muster node confirm-dead NAME --why TEXT" once it is DOWN. Else put it back into slurm.conf'
must muster node confirm-dead n3 --why "the plug is pulled"
await_state "$JOB" NODE_FAIL
touch end
await_state "$healthy" COMPLETED
await 15 'n1 idle' nodes
FINDING='.*is not in slurm.conf' await_cure
