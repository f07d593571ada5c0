#!/bin/bash
# PreemptMode=GANG with OverSubscribe=FORCE:2: two jobs have the same cores, and run in turn.
# gang_scheduling web page
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang SchedulerTimeSlice=5

add_account pa
add_user alice pa
add_partition pg Nodes=n1 OverSubscribe=FORCE:2
for name in first second third; do submit alice -p pg -n8 --wrap "echo \$\$ >$PWD/$name; exec sleep 1000"; done
# Prints the states of the jobs, and those of the two processes.
states() { { squeue -h -S i -o %t; ps -o state= -p "$(cat first)"; ps -o state= -p "$(cat second)"; } | xargs; }

await 20 "S R PD T S" states
await 20 "R S PD S T" states
await 20 "S R PD T S" states
cancel_all
