#!/bin/bash
# PART_NODES with Nodes=ALL keeps the reservation's nodes those of the partition when that changes; NodeCnt picks some
# of a partition.
# scontrol(1): PART_NODES, PartitionName
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_partition pp Nodes=n[1-2]
add_reservation r1 starttime=now+1hour duration=10 users=alice partition=pp nodes=ALL flags=part_nodes
expect "n[1-2] pp SPEC_NODES,PART_NODES" "$(shown reservation r1 Nodes) $(shown reservation r1 PartitionName) $(shown reservation r1 Flags)"
scontrol update PartitionName=pp Nodes=n[1-3]
expect "n[1-3] 3" "$(shown reservation r1 Nodes) $(shown reservation r1 NodeCnt)"
add_reservation r2 starttime=now+2hours duration=10 users=alice partition=pp nodecnt=2
expect "2 pp" "$(shown reservation r2 NodeCnt) $(shown reservation r2 PartitionName)"
expect_part "$(shown reservation r2 Nodes)" "n[1-2] n[2-3] n[1,3]"
