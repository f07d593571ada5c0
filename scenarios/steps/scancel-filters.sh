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

# A node that a job has given back does not select it.
wide=$(new_job alice -w 'n[1-2]' --wrap 'sleep 600')
await_state "$wide" RUNNING
must scontrol update jobid="$wide" nodelist=n1
must scancel -w n2
expect RUNNING "$(squeue -h -j "$wide" -o %T)" "-w after a job has shrunk"

# A yes for the waiting tasks of an array does not cancel the one that runs.
array=$(new_job alice -J tasks -a 1-3%1 --wrap 'sleep 600')
await 30 "${array}_1 R" squeue -h -n tasks -t R -o '%i %t'
expect_match "Cancel job_id=${array}_\\[2-3.*" "$(printf 'y\nn\n' | scancel -i -n tasks)" "the first question"
expect "${array}_1 R" "$(squeue -h -n tasks -o '%i %t')" "-i"
