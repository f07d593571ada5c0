#!/bin/bash
# AllowAccounts and DenyAccounts: jobs of other accounts are taken and wait with the reason; an account stands for
# those below it too.
# slurm.conf(5): AllowAccounts, DenyAccounts, EnforcePartLimits=NO
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb
add_account pc parent=pa
add_user alice pa
add_user bob pb
add_user carol pc
add_partition p1 Nodes=n1 AllowAccounts=pa
add_partition p2 Nodes=n1 DenyAccounts=pa
W="Job's account not permitted to use this partition"
submit alice -p p1
await_state $JOB RUNNING
submit bob -p p1
B=$JOB
await_reason $B "$W (p1 allows pa not pb)"
submit carol -p p1
await_state $JOB RUNNING
submit carol -p p2
await_reason $JOB "$W (p2 denies pa including pc)"
submit alice -p p2
await_reason $JOB "$W (p2 denies pa including pa)"
submit bob -p p2
await_state $JOB RUNNING
scontrol update PartitionName=p1 AllowAccounts=pa,pb
await_state $B RUNNING 40
