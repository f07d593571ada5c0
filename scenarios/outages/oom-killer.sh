#!/bin/bash
# The kernel's OOM killer ends each daemon in turn. Only a step whose supervisor it kills is lost, and no process of that stays.
# docs/operating/nodes.md: Cgroups
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need_controllers memory
start_site confined
confine ConstrainRAMSpace=yes

# make_small_cgroup: sets SMALL to a new memory cgroup with 16 MiB and no swap, and EVENTS to its file that counts kills.
make_small_cgroup() {
  if [ -d /sys/fs/cgroup/memory ]; then
    SMALL=$(mktemp -d -p /sys/fs/cgroup/memory)
    EVENTS=$SMALL/memory.oom_control
    echo 0 >"$SMALL/memory.swappiness"
    echo 16M >"$SMALL/memory.limit_in_bytes"
  else
    SMALL=$(mktemp -d -p /sys/fs/cgroup)
    EVENTS=$SMALL/memory.events
    [ ! -e "$SMALL/memory.swap.max" ] || echo 0 >"$SMALL/memory.swap.max"
    echo 16M >"$SMALL/memory.max"
  fi
}

has_ended() { [[ $(ps -o state= -p "$1") =~ ^Z?$ ]]; }

# starve PID: the process loses its protection, and shares the small cgroup with a program that needs too much.
starve() {
  make_small_cgroup || need "a memory cgroup of its own"
  echo 1000 >"/proc/$1/oom_score_adj"
  echo "$1" >"$SMALL/cgroup.procs"
  (echo 0 >"$SMALL/cgroup.procs" && dd if=/dev/zero of=/dev/null bs=64M count=1; true) 2>/dev/null
  eventually 10 has_ended "$1" || wrong "the OOM killer has spared $(ps -o args= -p "$1")"
  expect_match '[1-9][0-9]*' "$(sed -n 's/^oom_kill //p' "$EVENTS")" "kills of the kernel"
}

# start_job NAME: its script and a child that has left its session write their pids to NAME. It ends when NAME.end appears.
start_job() {
  submit alice --no-requeue --wrap "setsid sleep 1000 & echo \$\$ \$! >$WORK/$1; until [ -e $WORK/$1.end ]; do sleep 0.2; done"
  eventually 20 test -s "$1" || fail "the start of the job" "$(squeue)"
}

living() { ps -o state= -p "$(<"$1")" | grep -vc Z; }
parent_of() { ps -o ppid= -p "$1" | xargs; }
result() { sacct -nP -j "$1" -o state,exitcode | xargs; }

start_job survivor
survivor=$JOB

# The leader has become a follower when it is killed for the second time.
until_true 60 "a leader" find_leader || exit 1
for _ in leader follower; do
  starve "$(<"$DIR/run/$LEADER.pid")"
  must srun true
  start_again "$LEADER"
  until_true 60 "the controllers" do_all_vote || exit 1
done
expect "RUNNING 2" "$(job_state "$survivor") $(living survivor)" "the job and its processes after the controllers"

starve "$(<"$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1 || exit 1
start_node n1
must srun true
expect "RUNNING 2" "$(job_state "$survivor") $(living survivor)" "the job and its processes after muster-noded"

# The supervisor of a batch script.
start_job victim
read -r script _ <victim
starve "$(parent_of "$script")"
await 30 'FAILED|0:9 CANCELLED|0:9' result "$JOB"
expect 0 "$(living victim)" "processes of the step"

# The supervisor of a step. Its job goes on.
as alice srun --overlap --jobid "$survivor" sh -c "setsid sleep 1000 & echo \$\$ \$! >$WORK/step; wait" 2>srun.err &
srun=$!
eventually 20 test -s step || fail "the start of the step" "$(<srun.err)"
read -r task _ <step
starve "$(parent_of "$task")"
eventually 20 has_ended $srun || fail "the end of srun" "$(<srun.err)"
! wait $srun || wrong "srun has succeeded without its supervisor"
expect_part "the step's supervisor was killed" "$(<srun.err)"
await 30 'CANCELLED|0:9' result "$survivor.0"
expect 0 "$(living step)" "processes of the step"

# Without its guard, a supervisor finishes its step.
read -r script _ <survivor
starve "$(parent_of "$(parent_of "$script")")"
expect "RUNNING 2" "$(job_state "$survivor") $(living survivor)" "the job and its processes after the guard"
touch survivor.end
await_state "$survivor" COMPLETED
expect 0 "$(living survivor)" "processes of the job"
await 20 idle sinfo -ho %T
