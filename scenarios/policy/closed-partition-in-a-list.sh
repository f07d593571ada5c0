#!/bin/bash
# A job for several partitions loses those that take no jobs, and is refused only if none is left.
# Slurm 26.05 does the same.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain 'PartitionName=open Nodes=n1' 'PartitionName=drained Nodes=n1 State=DRAIN' 'PartitionName=off Nodes=n1 State=INACTIVE'

expect open "$(as alice srun -Q -p drained,open printenv SLURM_JOB_PARTITION)"
submit alice --hold -p open,off --mail-type=end --mail-user='a@x.org, slack:#jobs,' --wrap true
expect "" "$ERR"
expect open "$(squeue -h -j "$JOB" -o %P)"
expect_part "MailUser=a@x.org,slack:#jobs " "$(scontrol show job "$JOB")"
must as alice scontrol update JobId="$JOB" Partition=drained,open
expect open "$(squeue -h -j "$JOB" -o %P)" "after an update"

run as alice sbatch -p drained,off --wrap true
expect_part "Required partition not available" "$ERR"
run as alice sbatch -p drained,nosuch --wrap true
expect_part "invalid partition specified: nosuch" "$ERR"
run as alice sbatch -p drained, --wrap true
expect 1 "$RC" "a list with an empty name"
