#!/bin/bash
# After a restore, nothing follows from runs whose results are lost, none of them is repeated, and a crontab is held until
# it is released for its next time.
# docs/operating/backup.md: Jobs after a restore
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/outages.sh"
start_site plain
install -m 666 /dev/null starts

submit alice -w n1 --wrap "until [ -e $WORK/go.1 ]; do sleep 0.2; done" && work=$JOB
submit alice -d "afternotok:$work" --wrap "touch $WORK/undone" && undo=$JOB
submit alice -w n1 -a 1-4%1 --wrap "echo \$SLURM_ARRAY_TASK_ID >>$WORK/starts
  until [ -e $WORK/go.\$SLURM_ARRAY_TASK_ID ]; do sleep 0.2; done" && array=$JOB
printf '#SCRON -J yearly -w n1 -o /dev/null\n0 3 29 2 * echo >>%s\n' "$WORK/ran" >table
must as bob scrontab table
yearly=$(squeue -h -n yearly -o %i)
next_time=$(shown job "$yearly" StartTime)
await_state "$work" RUNNING
eventually 20 has_lines starts 1 || fail "the first task"
must muster snapshot save "$DIR/snapshot"

touch go.{1,2}
must scontrol update JobId="$yearly" StartTime=now
eventually 20 has_lines starts 3 || fail "the third task"
eventually 20 test -e ran || fail "the crontab entry"
await_reason "$yearly" BeginTime
await_state "$work" COMPLETED
# The node forgets what is over when it has registered again.
restart_node n1
await 20 '*as node n1 of cluster*as node n1 of cluster*registered as node*' cat "$DIR/log/n1.out"
kill_daemons "${CONTROLLERS[@]}"
rm -rf "${DIR:?}"/state/*
must muster snapshot restore "$DIR/snapshot" --name c1
start_again "${CONTROLLERS[@]}"
await 60 '*All nodes have reported.' muster snapshot adopted

for job in "$work" "${array}_1" "${array}_2"; do
  expect 'PENDING ran after the snapshot, held' "$(queued "$job" '%T %r')" "job $job"
done
expect 'PENDING held after a restore' "$(queued "$yearly" '%T %r')" "the crontab entry"
must muster snapshot release
await 20 "$next_time" shown job "$yearly" StartTime
await_reason "$yearly" BeginTime
touch go.{3,4}
await_state "${array}_4" COMPLETED
expect "1 2 3 4" "$(xargs <starts)" "the tasks that have run"
expect "PENDING 1" "$(job_state "$undo") $(wc -l <ran)"
cancel "$work"
await_state "$undo" COMPLETED
