#!/bin/bash
# With 'wckeys' enforced a job needs a key that its user has: 'Invalid wckey specification'.
# slurm.conf(5): AccountingStorageEnforce=wckeys
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang

add_account pa
add_user alice pa
manage add user bob account=pa
expect_refusal bob "Invalid wckey specification"
expect_refusal alice "Invalid wckey specification" --wckey=nokey
submit alice --hold
expect "*pw" "$(queued $JOB %w)"
submit alice --hold --wckey=pw
expect pw "$(queued $JOB %w)"
