#!/bin/bash
# AllowQos and DenyQos make other jobs wait; AllowGroups refuses them at submit and hides the partition from other
# users.
# slurm.conf(5): AllowQos, DenyQos, AllowGroups
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_qos pq
add_user alice pa qos=normal,pq
add_user bob pa
add_partition p1 Nodes=n1 AllowQos=pq
add_partition p2 Nodes=n1 DenyQos=pq
add_partition p3 Nodes=n1 AllowGroups=bob
W="Job's QOS not permitted to use this partition"
submit alice -p p1
await_reason $JOB "$W (p1 allows pq not normal)"
submit alice -p p1 -q pq
await_state $JOB RUNNING
submit alice -p p2 -q pq
await_reason $JOB "$W (p2 denies pq including pq)"
submit alice -p p2
await_state $JOB RUNNING
expect_refusal alice "User's group not permitted to use this partition" -p p3
submit bob -p p3
await_state $JOB RUNNING
case " $(echo $(as alice sinfo -h -o %R)) " in *" p3 "*) fail "no p3 in alice's sinfo" p3 ;; esac
expect_part p3 "$(as bob sinfo -h -o %R)"
