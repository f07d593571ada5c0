#!/bin/bash
# A task that a SPANK plug-in moves out of its cgroups ends with its job, and with the lease of its node. That holds also
# while a plug-in blocks the supervisor. No plug-in blocks the node daemon.
# It takes a minute.
# docs/internals/extensions.md#spank
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/spank.sh"
start_site confined KillWait=1 SlurmdTimeout=10 ReturnToService=2
write_for_node fence.conf ProofOfDeath=lease LeaseSec=10
await 30 '*Nodes that keep a lease: n1' muster fence list

# Moves its parent, the task, into the cgroups of the supervisor.
install /dev/stdin "$BIN/move" <<'SCRIPT'
#!/bin/bash
task=$PPID
[ "$(ps -o comm= "$task")" != sh ] || task=$(($(ps -o ppid= "$task")))
while IFS=: read -r _ name path; do
  [ -n "$name" ] || [ ! -d /sys/fs/cgroup/unified ] || name=unified
  echo "$task" >"/sys/fs/cgroup/$name$path/cgroup.procs"
done < <(grep -vxFf "/proc/$task/cgroup" "/proc/$(($(ps -o ppid= "$task")))/cgroup")
SCRIPT
line="required $BIN/trace.so $RECORDS/trace"
plugstack "$line slurmd:init hang" "$line remote:task_init_privileged $BIN/move" "$line remote:task_exit hang"

# Task 1 ends, which blocks the supervisor.
block_step() {
  : >"$RECORDS/trace"
  as alice srun -Q -O -n2 sh -c 'trap "" TERM; [ $SLURM_PROCID = 1 ] || exec sleep 1001' &>/dev/null &
  await 15 3 grep -c task_exit "$RECORDS/trace"
  await 15 '[1-9]*' living_task
  expect "" "$(grep job_ "/proc/$(living_task)/cgroup")"
}
living_task() { pgrep -fx 'sleep 1001'; }

block_step
must scancel -u alice
await 30 '' living_task
await 30 idle sinfo -h -o %T

block_step
kill -STOP "$(<"$DIR/run/n1.pid")"
await 30 '' living_task
kill -CONT "$(<"$DIR/run/n1.pid")"
await 40 '' pgrep -f "stepd $DIR/spool/"
await 30 idle sinfo -h -o %T
