#!/bin/bash
# Keys of slurm.conf that change the processes of a step. Each has no effect until it is set.
# slurm.conf(5) has a section for each. The answers are those of Slurm 26.05.
# shellcheck disable=SC2016 # the tasks expand these
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

# set_keys LINE...: replaces the lines of the call before.
cp "$SLURM_CONF" plain.conf
set_keys() { write_for_node slurm.conf "$(<plain.conf)" "$@"; }

# VSizeFactor limits each process. With OverMemoryKill it also limits their sum.
expect "unlimited 102400" "$(words as alice srun -Q --mem=100 bash -c 'ulimit -v; ulimit -m')" "without VSizeFactor"
set_keys VSizeFactor=150 JobAcctGatherParams=OverMemoryKill
expect "153600 153600" "$(as alice srun -Q --mem=100 bash -c 'echo $(ulimit -Sv) $(ulimit -Hv)')" "VSizeFactor"
submit alice --mem=1000 -o "$WORK/out" --wrap 'ulimit -v; srun -Q --mem=50 sh -c "ulimit -v"'
await_state "$JOB" COMPLETED
expect "1536000 76800" "$(words cat out)" "a script and its step"
run as alice srun -n2 --mem=100 sh -c 'sleep 60 | dd bs=100M count=1'
expect_part "exceeded virtual memory limit" "$ERR" "two buffers that are never touched"

# Hydra gets the arguments for srun only if that is its launcher.
hydra() { as alice env "$@" salloc -Q srun env | grep ^HYDRA_ | sort | xargs; }
expect HYDRA_BOOTSTRAP=ssh "$(hydra HYDRA_BOOTSTRAP=ssh)" "another launcher"
set_keys MpiParams=disable_slurm_hydra_bootstrap
expect "" "$(hydra)" "disable_slurm_hydra_bootstrap"
expect "HYDRA_BOOTSTRAP=slurm HYDRA_LAUNCHER_EXTRA_ARGS=--external-launcher" "$(hydra HYDRA_BOOTSTRAP=slurm)" "the user's choice"

# PropagatePrioProcess. The daemons have the nice value of this script, which may be too high already.
own=$(nice)
plus() { echo $((own + $1 > 19 ? 19 : own + $1)); }
niced() { as alice nice -n "$1" srun -Q sh -c 'echo $(nice) $SLURM_PRIO_PROCESS'; }
expect "$own $(plus 3)" "$(niced 3)" "without PropagatePrioProcess"
set_keys PropagatePrioProcess=2
expect "$(plus 3) $(plus 1)" "$(niced 3) $(niced 0)" "PropagatePrioProcess=2"

# With suspend_grace_time, SIGTSTP comes before the stop. A job that is resumed within that time is not stopped at all.
need perl
echo '$| = 1; $SIG{$_} = sub { print "$_[0] " } for qw(TSTP CONT USR1); print "ready "; sleep 1 while 1' >signals.pl
is_stopped() { pgrep -u alice -r T -x perl >/dev/null; }
suspend_with_grace() {
  set_keys PreemptParameters=suspend_grace_time="$1"
  submit alice -o "$WORK/grace.$1" --wrap "exec perl $WORK/signals.pl"
  await 15 "ready " cat "grace.$1"
  await_state "$JOB" RUNNING
  must scontrol suspend "$JOB"
  await 15 "ready TSTP " cat "grace.$1"
}
suspend_with_grace 600
! is_stopped || wrong "the job was stopped during its grace time"
must scontrol resume "$JOB"
await 15 "ready TSTP CONT " cat grace.600
cancel "$JOB"
suspend_with_grace 2
eventually 15 is_stopped || wrong "the job was not stopped after its grace time"
cancel "$JOB"

# With SignalChildrenProcesses of cgroup.conf, a signal also reaches a process that has left the group of its task.
confine SignalChildrenProcesses=yes
submit alice --wrap "srun sh -c 'setsid perl $WORK/signals.pl >$WORK/child & exec perl $WORK/signals.pl >$WORK/task'"
await 15 "ready ready " cat task child
await 15 RUNNING sacct -nP -j "$JOB.0" -o state
must scancel -s USR1 "$JOB.0"
await 15 "ready USR1 ready USR1 " cat task child
cancel "$JOB"
