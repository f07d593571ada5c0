#!/bin/bash
# scontrol update of a waiting job: time, name, partition, nodes, dependency; of a running one: a shorter limit
# Source: github nextflow-io/nextflow#1151; centre FAQs 'how do I change a submitted job'
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

h=$(new_job root --hold -o /dev/null --wrap true)
id=$(new_job root --hold -t 10 -o /dev/null --wrap true)
scontrol update JobId="$id" TimeLimit=20 JobName=new NumNodes=2 Dependency=afterany:"$h" Comment='x y' || wrong "exit $?"
[ "$(squeue -h -j "$id" -o '%l|%j|%D|%k')" = "20:00|new|2|x y" ] || wrong "$(squeue -h -j "$id" -o '%l|%j|%D|%k')"
[[ $(squeue -h -j "$id" -o '%E') == "afterany:$h"* ]] || wrong "dependency: $(squeue -h -j "$id" -o '%E')"
r=$(new_job root -t 10 -o /dev/null --wrap 'sleep 30')
eventually 30 is_state "$r" RUNNING || wrong "did not start"
scontrol update jobid="$r" timelimit=5 || wrong "shorter: exit $?"
[ "$(squeue -h -j "$r" -o %l)" = 5:00 ] || wrong "$(squeue -h -j "$r" -o %l)"
scontrol update jobid="$r" numnodes=2 >said 2>&1 && wrong "a running job got more nodes"
exit 0
