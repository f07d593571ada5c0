#!/bin/bash
# A pending job's dependency can be changed and taken away; a job after itself and a circle are refused. One `?` makes
# the whole list "any".
# scontrol(1) Dependency; sbatch(1) --dependency. after:N+M waits M minutes more.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice --hold --wrap true)
b=$(new_job alice --hold --wrap true)
c=$(new_job alice --hold --wrap true)
scontrol update jobid="$b" dependency=afterok:"$a"
expect "afterok:$a(unfulfilled)" "$(shown job "$b" Dependency)"
expect "Job dependency problem for job $b" "$(scontrol update jobid="$b" dependency=afterok:"$b" 2>&1)" "after itself"
expect "Circular job dependency for job $a" "$(scontrol update jobid="$a" dependency=afterok:"$b" 2>&1)" "a circle"
scontrol update jobid="$b" dependency=
expect "(null)" "$(shown job "$b" Dependency)" "taken away"
d() { shown job "$(new_job alice -d "$1" --wrap true)" Dependency; }
expect "afterok:$a(unfulfilled),afterok:$b(unfulfilled)" "$(d "afterok:$a:$b")" "several ids"
expect "afterok:$a(unfulfilled)?afterok:$b(unfulfilled)?afterok:$c(unfulfilled)" "$(d "afterok:$a?afterok:$b,afterok:$c")" "? and ,"
expect "after:$a+1(unfulfilled),after:$b+2(unfulfilled)" "$(d "after:$a+1:$b+2")" "minutes"
expect "afterany:$a(unfulfilled),singleton(unfulfilled)" "$(d "afterany:$a,singleton")" "singleton in a list"
