#!/bin/bash
# squeue and scontrol treat a partition that is closed to the user's groups as a hidden one.
# Slurm 26.05 does the same.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain 'PartitionName=condo Nodes=n1 AllowGroups=bob'

submit bob -p condo --hold --wrap true
expect '' "$(as alice squeue -h -o %P)"
for option in --all -pcondo "-j$JOB"; do expect condo "$(as alice squeue -h -o %P "$option")" "$option"; done
expect condo "$(as bob squeue -h -o %P)" "a member"
expect "No jobs in the system" "$(as alice scontrol show job)"
expect 0 "$(as alice scontrol --json show job | jq '.jobs | length')"
expect_part Partition=condo "$(as alice scontrol --all show job)"
expect_part Partition=condo "$(as alice scontrol show job "$JOB")"
