#!/bin/bash
# scancel by user, name, partition, state: only what fits all of them. A finished or unknown job is no error without -v,
# an invalid id is.
# scancel(1).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice -J one --hold --wrap true)
b=$(new_job alice -J two --hold --wrap true)
c=$(new_job bob -J one --hold --wrap true)
d=$(new_job alice -J one -p short --wrap 'sleep 60')
await_state "$d" RUNNING
scancel -u alice -n one -t PENDING
expect "$b $c $d" "$(squeue -h -o %i | sort | xargs)" "-u alice -n one -t PENDING"
scancel -p short
await_end "$d"
as bob scancel -u alice 2>/dev/null
expect "$b $c" "$(squeue -h -t PD -o %i | sort | xargs)" "bob cannot end alice's"
as alice scancel --me
expect "$c" "$(squeue -h -t PD -o %i | xargs)" "--me"
scancel 99999999 2>err
expect "0 " "$? $(cat err)" "an unknown job, without -v"
expect_part "scancel: error: Kill job error on job id 99999999: Invalid job id specified" "$(scancel -v 99999999 2>&1)" "-v"
