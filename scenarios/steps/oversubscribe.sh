#!/bin/bash
# Where the partition allows it (OverSubscribe=YES:2), jobs with -s share processors, two to a core; jobs without do
# not.
# sbatch(1) --oversubscribe; cons_res_share.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

a=$(new_job alice -p share -w n1 -n8 -s --wrap 'sleep 60')
await_state "$a" RUNNING
expect "YES" "$(shown job "$a" OverSubscribe)"
b=$(new_job bob -p share -w n1 -n8 -s --wrap 'sleep 60')
await_state "$b" RUNNING
c=$(new_job bob -p share -w n1 -n1 -s --wrap 'sleep 60')
await_reason "$c" Resources
d=$(new_job bob -p share -w n1 -n1 --wrap 'sleep 60')
sleep 1
expect PENDING "$(job_state "$d")" "without -s"
