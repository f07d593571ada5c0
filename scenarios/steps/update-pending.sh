#!/bin/bash
# A pending job's nodes, processors, partition, name, comment, nice, features and node list can be changed; of a running
# one, few.
# scontrol(1) "SPECIFICATIONS FOR UPDATE COMMAND, JOBS".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --hold --wrap 'sleep 60')
scontrol update jobid="$j" numnodes=2 partition=share name=new comment="a b" nice=5 features=fast reqnodelist=n1,n2
expect "0" $?
expect "new share 2 a b" "$(squeue -h -j "$j" -o '%j %P %D %k')"
expect "5 fast n[1-2]" "$(shown job "$j" Nice) $(shown job "$j" Features) $(shown job "$j" ReqNodeList)"
scontrol update jobid="$j" numcpus=4 minmemorynode=300
expect "300M" "$(shown job "$j" MinMemoryNode)"
expect "Invalid partition name specified for job $j" "$(scontrol update jobid="$j" partition=nosuch 2>&1)"
scontrol release "$j"
await_state "$j" RUNNING
expect "n[1-2]" "$(shown job "$j" NodeList)"
expect_match ".*pending.*|.*not pending execution.*" "$(scontrol update jobid="$j" partition=debug 2>&1)" "partition of a running job"
scontrol update jobid="$j" comment=later
expect later "$(shown job "$j" Comment)" "comment of a running job"
