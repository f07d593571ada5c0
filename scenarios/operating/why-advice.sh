#!/bin/bash
# Each command that `muster why` prints lets the job start. An explanation names nothing that PrivateData hides.
# docs/using/waiting.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain AccountingStorageType=accounting_storage/slurmdbd AccountingStorageEnforce=limits,qos \
  PrivateData=reservations,usage 'PartitionName=short Nodes=n1 MaxTime=10' 'PartitionName=secret Nodes=n1 Hidden=YES'
add_qos small MaxTRESPerUser=cpu=8
add_account physics
add_user alice,bob physics qos=small defaultqos=small
why() { as alice muster why "$JOB"; }

# follow_advice OPTION...: runs each command on a job of its own.
follow_advice() {
  local advice command
  submit alice "$@"
  await 15 '*would start now*' why
  advice=$(why | sed -n 's/.*: scontrol update JobId=[0-9]* //p')
  cancel "$JOB"
  while read -r -a command; do
    submit alice "$@"
    must as alice scontrol update "JobId=$JOB" "${command[@]}"
    await_state "$JOB" RUNNING
    cancel "$JOB"
  done <<<"$advice"
}

# A job that is larger than its limit.
submit alice -n14
expect_part 'So it can never start as it is.' "$(why)"
cancel "$JOB"
follow_advice -n14
follow_advice -N4 -n16

submit alice -p short -t 60
expect_part 'its time limit is above that of the partition (it allows 00:10:00).' "$(why)"
cancel "$JOB"

# A reservation of another user begins soon.
add_reservation course Users=bob Nodes='n[2-4]' StartTime=now+40minutes Duration=60
follow_advice -N2 -t 120
submit alice -N2 -t 120
expect_part 'Some of the nodes that it could use are reserved.' "$(why)"
expect '' "$(why | grep -E 'course|secret')" "hidden names"
expect_part 'Reservation course has n[2-4]' "$(muster why "$JOB")"
cancel "$JOB"

# The advice for tasks of an array leaves those alone that run.
# follow_task_advice ID TASK: the advice for ID must start that task.
follow_task_advice() {
  JOB=$1
  await 15 '*would start now*' why
  must as alice sh -c "$(why | grep -om1 'scontrol update .*TimeLimit=.*')"
  await 15 RUNNING squeue -h -j "${array}_$2" -o %T
  expect 'RUNNING 2:00:00' "$(squeue -h -j "${array}_1" -o '%T %l')" "the running task after the advice for $1"
  expect_part "Job ${array}_$2 is RUNNING" "$(muster why "${array}_$2")"
  must scancel "${array}_$2"
}
submit alice -a 1-4 --exclusive -t 120
array=$JOB
await 15 RUNNING squeue -h -j "${array}_1" -o %T
follow_task_advice "${array}_4" 4
follow_task_advice "$array" 2
cancel_all

# Nodes are out of service. The scheduler need not look at a second job of the same size.
must scontrol update NodeName='n[2-4]' State=DRAIN Reason=repair
for _ in 1 2; do
  submit alice -N2 -t 5
  expect_part 'It needs nodes that are out of service' "$(why)"
  cancel "$JOB"
done
must scontrol update NodeName='n[2-4]' State=RESUME

# A script's srun works with the fewer GPUs of the advice.
submit bob -N4 --gpus-per-node=1 -t 20
await_state "$JOB" RUNNING
submit alice -n2 --gpus-per-task=2 -t 10 -o "$WORK/fewer.out" --wrap 'srun printenv SLURM_GPUS_PER_TASK'
await 15 '*1 GPU per task*' why
must as alice sh -c "$(why | grep -om1 'scontrol update .*TresPerTask=.*')"
await_state "$JOB" COMPLETED
expect '1 1' "$(xargs <fewer.out)"
cancel_all

# The use of the account is that of another user.
manage modify account physics set GrpTRES=cpu=2
submit bob -n2 -t 10
await_state "$JOB" RUNNING
submit alice -t 10
expect_part 'Account physics has reached a limit (AssocGrpCpuLimit).' "$(why)"
expect_part 'already has cpu=2' "$(muster why "$JOB")"
cancel_all

# The commands for a held job, and for a dependency that has failed.
failed=$(batch alice -t 10 --wrap false)
for option in --hold "--dependency=afterok:$failed"; do
  submit alice -t 10 "$option"
  await 30 '*"scontrol *' why
  must as alice sh -c "$(why | grep -o '"scontrol [^"]*' | tr -d '"')"
  await_state "$JOB" RUNNING
  cancel "$JOB"
done

# Random jobs on a cluster that other random jobs fill.
manage modify account physics set GrpTRES=cpu=-1
RANDOM=${PROPTEST_RNG_SEED:-1}
for _ in 1 2 3 4; do
  submit bob -t 30 -n $((1 + RANDOM % 6))
  await_state "$JOB" RUNNING
  options=(-t $((5 + RANDOM % 90)) -n $((4 + RANDOM % 12)))
  [ $((RANDOM % 2)) -eq 0 ] || options+=(-N4)
  submit alice "${options[@]}"
  advice=$(why)
  cancel "$JOB"
  if [[ $advice == *'would start now'* ]]; then follow_advice "${options[@]}"; fi
  cancel_all
  await 30 '' squeue -h
done
