#!/bin/bash
# What a task learns about its job in each way of starting it, and what commands inside a job take over from it.
# srun(1): OUTPUT ENVIRONMENT VARIABLES, --exclusive, --ignore-signals; slurm.conf(5): SrunPortRange. Seen on Slurm 26.05.
. "$(dirname "$0")/../lib/scenario.sh"
need perl
start_site steps SrunPortRange=23000-23001 LaunchParameters=srun_exclusive_allocation

# named PATTERN COMMAND...: the variables of the task whose names match after SLURM_, in one line.
named() { "${@:2}" env 2>/dev/null | sed -nE "s/^SLURM_($1)=/\1=/p" | sort | xargs; }

# The memory of the job is named, in one form, also for a step from outside. A default and --mem=0 are not.
MEMORY='MEM_PER_[A-Z]+'
expect MEM_PER_NODE=800 "$(SLURM_MEM_PER_CPU=77 named "$MEMORY" srun --mem=800)" "srun with its own job"
end_step
expect MEM_PER_CPU=200 "$(named "$MEMORY" srun --mem-per-cpu=200)"
expect "CPUS_PER_GPU=2 MEM_PER_GPU=300" "$(named "$MEMORY|CPUS_PER_GPU" srun -G1 --mem-per-gpu=300 --cpus-per-gpu=2)"
expect "|" "$(named "$MEMORY" srun)|$(named "$MEMORY" salloc --mem=0)" "a default, and all memory"
submit root --mem=800 -n4 -N1 -J outer
await_state "$JOB" RUNNING
in_job() { srun --jobid="$JOB" -n1 "$@"; }
expect MEM_PER_NODE=800 "$(named "$MEMORY" in_job --mem=50)" "a step from outside"

# A step has the name of --job-name, else the inherited one, else that of its program.
expect "JOB_NAME=env JOB_NAME=step" "$(named JOB_NAME in_job) $(named JOB_NAME in_job -J step)" "from outside"
expect "JOB_LICENSES=matlab JOB_NAME=outer" "$(named 'JOB_LICENSES|JOB_NAME' salloc -J outer -L matlab srun)"
expect JOB_NAME=own "$(SLURM_JOB_NAME=other named JOB_NAME srun -J own)"

# The steps of an allocation have its options.
OPTIONS=(--hint=nomultithread --oom-kill-step --acctg-freq=task=1 --network=x)
expect "ACCTG_FREQ=task=1 HINT=nomultithread NETWORK=x OOM_KILL_STEP=1" \
  "$(named 'ACCTG_FREQ|HINT|NETWORK|OOM_KILL_STEP' salloc "${OPTIONS[@]}" srun)"

# A job that a job submits has its own number of CPUs for each task, so its steps fit.
must salloc -c2 sbatch --wait -o inner.out --wrap 'srun printenv SLURM_CPUS_PER_TASK'
expect 1 "$(without_step_waits inner.out)" "the inner job"

# Only the plain --exclusive implies --exact, and on this site not even that.
cpus() { in_job "$@" printenv SLURM_CPUS_ON_NODE 2>/dev/null; }
expect "4 1 4" "$(cpus --exclusive) $(cpus --exclusive --exact) $(cpus --exclusive=allocation)"

# Each step that runs has a port of its own, on which its first task can listen.
# shellcheck disable=SC2016 # Perl expands it
LISTEN='$port = $ENV{SLURM_SRUN_COMM_PORT}; $| = 1;
  $ENV{SLURM_PROCID} or $socket = IO::Socket::INET->new(LocalPort => $port, Listen => 1) or die $!;
  print "$port $ENV{SLURM_STEP_LAUNCHER_PORT}\n"'
# shellcheck disable=SC2016 # the task expands it
srun --jobid="$JOB" -n1 --overlap --ignore-signals=TERM,USR1 \
  sh -c 'echo $SLURM_SRUN_COMM_PORT; until [ -e go ]; do sleep 0.1; done' >first 2>/dev/null &
await 15 '2300[01]' cat first
other=$((23000 + 23001 - $(<first)))
expect "$other $other $other $other" "$(srun -N2 perl -MIO::Socket::INET -e "$LISTEN" 2>/dev/null | xargs)" "the other port"

# srun neither acts on a signal that it ignores, nor passes it on.
kill -TERM $! && kill -USR1 $!
expect 4 "$(cpus --overlap)"
touch go
wait $!
expect 0 $? "--ignore-signals"

# After a requeue, a step would otherwise truncate the output of the earlier run.
must sbatch --wait --open-mode=append --wrap 'srun -o steps.out echo one; srun -o steps.out echo two'
expect "one two" "$(words cat steps.out)" "--open-mode of the job"
