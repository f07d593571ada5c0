#!/bin/bash
# squeue and scontrol leave out the steps of a hidden partition, as they do with its jobs.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain 'PartitionName=secret Nodes=n1 Hidden=YES' 'PartitionName=condo Nodes=n2 AllowGroups=bob'
partitions() { as "$1" squeue -h -o %P "${@:2}" | sort | one_line; }

submit bob -p condo
submit bob -p secret
await 20 'condo / secret' partitions alice -s --all
expect '' "$(partitions alice -s)"
expect condo "$(partitions bob -s)" "a member"
expect 'condo / secret' "$(partitions root -s)"
expect secret "$(partitions alice -s -j "$JOB")" "a named job"
expect secret "$(partitions alice -s "$JOB.batch")" "a named step"

expect "No job steps in the system" "$(as alice scontrol show step)"
expect 0 "$(as alice scontrol --json show step | jq '.steps | length')"
expect_part Partition=secret "$(as alice scontrol --all show step)"
expect_part Partition=secret "$(as alice scontrol show step "$JOB")"
