#!/bin/bash
# With associations and qos enforced, jobs of unknown accounts, users, QOS and partitions are refused with exit 1 by
# sbatch, srun and salloc.
# slurm.conf(5): AccountingStorageEnforce
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb
add_qos pq1
add_user alice pa
expect_refusal alice "Invalid account or account/partition combination specified" -A nosuch
expect_refusal alice "Invalid account or account/partition combination specified" -A pb
expect_refusal bob "Invalid account or account/partition combination specified"
expect_refusal alice "Invalid qos specification" --qos nosuch
expect_refusal alice "Invalid qos specification" --qos pq1
expect_refusal alice "Invalid partition name specified" -p nosuch
run as alice srun -A nosuch true
expect "1:srun: error: Unable to allocate resources: Invalid account or account/partition combination specified" "$RC:$ERR"
run as alice salloc -A nosuch true
expect "1:salloc: error: Job submit/allocate failed: Invalid account or account/partition combination specified" "$RC:$ERR"
