#!/bin/bash
# DOWN ends a node's jobs: they are requeued, fail with --no-requeue, or go on with --no-kill. FAIL lets them run.
# RESUME changes the nodes that it can. scontrol(1) State; sbatch(1) --no-kill.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

submit alice -w n4 && again=$JOB
submit alice -w n4 --no-requeue && once=$JOB
submit alice -w 'n[3-4]' --no-kill
for j in $again $once $JOB; do await_state "$j" RUNNING; done
must scontrol update nodename=n4 state=down reason=x extra=e
await_reason "$again" BeginTime
await_state "$once" NODE_FAIL
expect "n3 n3" "$(queued "$JOB" %N) $(as alice srun --jobid="$JOB" --overlap printenv SLURMD_NODENAME)" "--no-kill"
expect "0:0" "$(shown job "$once" ExitCode)"
must scontrol update nodename='n[2-3]' state=fail reason=x
expect "RUNNING IDLE+FAIL fail e" "$(job_state "$JOB") $(shown node n2 State) $(sinfo -hp debug -n n3 -o %t) $(shown node n4 Extra)"
must scontrol update nodename='n[2-3]' state=drain reason=x
expect "drng drain idle" "$(sinfo -hp debug -t '~down' -o %t | xargs)"
run scontrol update nodename='n[1-3]' state=resume
expect "1 scontrol: error: not changed: n1 (changed: 2 of 3 nodes)
slurm_update error: Invalid node state transition IDLE" "$RC $ERR $(shown node n2 State)"
