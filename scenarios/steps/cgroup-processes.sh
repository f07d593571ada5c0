#!/bin/bash
# A suspended job is frozen, a job has a limited number of processes, and nothing outlives a job or its supervisor.
# slurm.conf(5) ProctrackType, JobAcctGatherType; docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory pids
start_site confined

for plugin in $(cgroup_plugins); do
  confine CgroupPlugin="$plugin" MusterJobPids=20
  run as alice srun sh -c 'for i in $(seq 50); do sleep 1000 & echo $i; done'
  expect 19 "$(tail -1 <<<"$OUT")" "$plugin: children of the task"
  expect "" "$(pgrep -u alice)"

  # The time of a process that no task waits for is known only to the cgroup.
  submit alice --wrap '(setsid sh -c "ulimit -t 2; while :; do :; done" &); sleep 1000'
  await 30 "00:00:0[12]" sstat -nP -j $JOB.batch -o avecpu
  must scontrol suspend $JOB
  await 10 "?*" grep -rsxE 'frozen 1|FROZEN' /sys/fs/cgroup --include=cgroup.events --include=freezer.state
  cancel $JOB
  await 10 0:15 sacct -nP -j $JOB.batch -o exitcode

  # Processes without session, environment, supervisor, guard and node daemon are still found, frozen or not.
  submit alice -o "$WORK/out.%j" --wrap 'env -i setsid sleep 1000 & echo $PPID $(ps -o ppid= $PPID); wait'
  await 15 "[0-9]*" cat "out.$JOB"
  await_state $JOB RUNNING
  must scontrol suspend $JOB
  read -r supervisor guard <"out.$JOB"
  kill -9 "$(cat "$DIR/run/n1.pid")" "$guard" "$supervisor"
  eventually 10 is_gone n1
  start_node n1
  await 30 idle sinfo -ho %T
  await 10 "" pgrep -u alice -r R,S,D,T
  await_no_cgroups
done
