#!/bin/bash
# scontrol top moves a user's own pending job before the others of that user.
# scontrol(1) top; slurm.conf(5) SchedulerParameters=enable_user_top.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice -N4 --exclusive --wrap 'sleep 60')
await_state "$a" RUNNING
b=$(new_job alice --wrap 'sleep 60')
c=$(new_job alice --wrap 'sleep 60')
d=$(new_job alice --wrap 'sleep 60')
as alice scontrol top "$d"
expect 0 $?
eventually 5 eval '[ "$(shown job '"$d"' Priority)" -gt "$(shown job '"$b"' Priority)" ]' || fail "job 3 above job 1" "$(shown job "$d" Priority) and $(shown job "$b" Priority)"
expect_match "[1-9][0-9]*" "$(shown job "$b" Nice)" "the others pay with Nice"
expect "Access/permission denied for job $b" "$(as bob scontrol top "$b" 2>&1 | head -1)" "of another"
