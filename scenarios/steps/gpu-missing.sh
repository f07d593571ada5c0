#!/bin/bash
# A node with fewer devices than configured is drained, and gives out none that it lacks. It returns when they appear.
# Jobs that need them wait meanwhile.
# gres.conf(5) File; slurm.conf(5) Gres.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

state() { sinfo -h -p debug -n "$1" -o '%T %E'; }
mv "$DIR/dev/gpu0" "$DIR/dev/away"
restart_node n1
restart_node n2
for node in n1 n2; do await 15 "drained gres/gpu count reported lower than configured (1 < 2)" state $node; done
must scontrol update nodename=n1 state=resume
expect 1 "$(srun -Q -w n1 --gres=gpu:1 printenv SLURM_STEP_GPUS)"
expect_refusal alice "Requested node configuration is not available" -w n1 --gres=gpu:2
submit alice -w n2 --gres=gpu:2 --wrap true
await 15 '*out of service*' muster why "$JOB"
mv "$DIR/dev/away" "$DIR/dev/gpu0"
await_state "$JOB" COMPLETED
await 15 "idle none" state n2
expect 0,1 "$(srun -Q -w n2 --gres=gpu:2 printenv SLURM_STEP_GPUS)" "with the device that came late"

# The drain of an operator outlasts two registrations without the device, and one with it.
must scontrol update NodeName=n2 State=DRAIN Reason=fan
mv "$DIR/dev/gpu0" "$DIR/dev/away"
for round in 1 2 3; do
  [ $round -lt 3 ] || mv "$DIR/dev/away" "$DIR/dev/gpu0"
  : >"$DIR/log/n2.out"
  restart_node n2
  await 30 '*registered as*' cat "$DIR/log/n2.out"
done
await 15 "drained fan" state n2
