#!/bin/bash
# srun runs on in the background of a terminal. --pty has the caller's size. Ctrl-C once shows the tasks, twice ends them.
# srun(1) --pty, SIGNALS AND ESCAPE SEQUENCES.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

need script perl
mkfifo keys
at_terminal() { SHELL=/bin/bash script -qec "$1" /dev/null <>keys | tr -d '\r' | xargs; }
expect_match "ran .*code 0" "$(at_terminal 'set -m; srun -Q echo ran & wait $!; echo code $?')" "in the background"
expect "31 97 code 3" "$(at_terminal 'stty rows 31 cols 97; srun -Q --pty sh -c "stty size; exit 3" 2>err; echo code $?')"
end_step

# Only task 0 of the step has the terminal. The shells of the others find no input, so `exit` ends the step.
for tasks in -n4 '-N2 -n4' '-n2 : -n2'; do
  echo 'exit 3' >keys &
  expect_match ".*code 3" "$(at_terminal "timeout --foreground 40 srun -Q --pty $tasks sh 2>err; echo code \$?")" "exit with $tasks"
done
expect 0 "$(at_terminal 'srun -Q --pty -N2 -n4 printenv SLURM_PROCID 2>err')" "the output of the other tasks is dropped"
expect "srun: error: --error/--input/--output are incompatible with --pty" "$(at_terminal 'srun --pty -n2 --input=1 sh')"

start_step() {
  rm -f out
  # A shell would catch SIGINT, and the SIGKILL that follows could end it first.
  srun "$@" perl -le '$| = 1; $SIG{USR1} = sub { print "user" }; print "ready"; sleep 1 while 1' >out 2>err &
  await 15 ready cat out
}
start_step
kill -USR1 $!
await 15 '*user' cat out
kill -INT $!
await 15 '*one more within 1 sec*task 0: running*' cat err
until grep -q 'sending Ctrl-C' err; do kill -INT $! && sleep 0.7; done
wait $!
expect 130 $? "twice"
start_step --quit-on-interrupt -J quits
kill -INT $!
wait $!
expect 130 $? "--quit-on-interrupt"
await 15 CANCELLED squeue -h -t all -n quits -o %T
