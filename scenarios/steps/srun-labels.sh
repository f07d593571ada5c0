#!/bin/bash
# -l puts the task's number before each line, right-aligned to the width of the highest; -u sends bytes as they come.
# srun(1) --label, --unbuffered.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

expect "0: a~0: b~1: a~1: b~" "$(srun -Q -w n1 -n2 -l bash -c 'echo a; echo b' | sort | tr '\n' '~')" "two tasks"
expect " 0: x~ 9: x~10: x~" "$(srun -Q -N2 -n11 -l bash -c 'case $SLURM_PROCID in 0|9|10) echo x;; esac' | sort -t: -k1,1n | tr '\n' '~')" "eleven"
expect "0: e" "$(srun -Q -w n1 -n1 -l bash -c 'echo e >&2' 2>&1 >/dev/null)" "stderr"
srun -Q -w n1 -u bash -c 'printf part; until [ -e seen ]; do sleep 0.1; done; echo' >out &
eventually 15 eval '[ "$(cat out)" = part ]' || fail "part of a line at once with -u" "$(cat out)"
touch seen
wait

# With -u only standard output is a terminal, and it changes no byte.
terminals() { as alice srun -Q "$@" bash -c 'for fd in 0 1 2; do [ ! -t $fd ] || echo $fd >/dev/stdout; done'; }
expect "1 " "$(terminals -u) $(terminals)" "terminals with and without -u"
head -c 300000 /dev/urandom >bytes
srun -Q -u cat bytes | cmp - bytes || wrong "-u has changed or lost bytes"

# Files that the nodes open.
srun -Q -w n1 -n2 -l -o task.%t bash -c 'echo a; echo e >&2; printf rest'
expect "1: a~1: e~1: rest~" "$(tr '\n' '~' <task.1)" "a file for each task"
srun -Q -N2 -n11 -l -o node.%n -e error.%n bash -c 'seq 20000; echo e >&2'
expect "220000 11 10: e" "$(cat node.? | grep -cE '^[ 1][0-9]: [0-9]+$') $(cat error.? | wc -l) $(sort error.? | grep '^10')" "shared files"
srun -Q -w n1 -n1 -l -o left.%t bash -c 'sleep 600 & printf last'
expect "0: last" "$(cat left.0)" "a process that is left behind holds the pipe"
expect "0: no child" "$(srun -Q -w n1 -n1 -l -o wait.%t perl -e 'print "no child" if wait == -1'; cat wait.0)"
srun -Q -w n1 -n1 -l -J trapped -o term.%t bash -c 'trap "echo saved; exit" TERM; echo ready; while :; do sleep 0.1; done' 2>/dev/null &
await 20 "0: ready" cat term.0
must scancel -n trapped -s TERM
wait
expect "0: saved" "$(grep saved term.0)" "words after a signal"

ln -s /dev/full full.0
must srun -Q -w n1 -n1 -l -o full.%t seq 100000
expect "0: slurmstepd-n1: error: labelled output is lost: cannot write its file: No space left on device" "$ERR"
run srun -Q -w n1 -n1 -l -o ended.%t bash -c 'scancel $SLURM_JOB_ID; sleep 600'
await 15 "0: * CANCELLED AT *" cat ended.0
[[ $ERR != *labelled* ]] || wrong "complete output is reported as lost"
