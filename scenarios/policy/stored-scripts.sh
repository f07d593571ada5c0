#!/bin/bash
# With AccountingStoreFlags, sacct gives the script and the environment of a past job to its owner, until the user is erased.
# sacct(1): --batch-script, --env-vars
. "$(dirname "$0")/../lib/scenario.sh"
need python3
start_site qos AccountingStoreFlags=job_script,job_env MinJobAge=2

add_account physics
add_user alice physics
add_user bob physics
submit alice --export=ALL,MARK=m17 --wrap 'echo kept'
await 30 '' sh -c "squeue -h -t all -o %A"
run as alice sacct -j "$JOB" --batch-script
expect_match "Batch Script for $JOB.-{80}.#!/bin/sh.*echo kept" "$OUT"
run as alice sacct -n -j "$JOB" --env-vars
expect MARK=m17 "$(grep ^MARK= <<<"$OUT")"
run as bob sacct -j "$JOB" --batch-script
expect '0 ' "$RC $OUT"
in_json() { as "$1" sacct -j "$JOB" --json "$2" | jq -c '[.jobs[] | .script[-10:], .steps]'; }
expect '["echo kept\n",[]]' "$(in_json alice --batch-script)"
expect '["",[]]' "$(in_json alice --env-vars)"
expect '[]' "$(in_json bob --batch-script)"
run sacct --batch-script
expect "1 sacct: fatal: When requesting job scripts you must also request specific jobs with the '-j' option." "$RC $ERR"

must muster snapshot save before
manage delete user alice
must muster erase-user alice --yes
must muster snapshot save after
scripts_in() { "$SCENARIOS/lib/unpack-snapshot.py" "$1" | grep -ao 'echo kept' | sort -u; }
expect 'echo kept' "$(scripts_in before)" "the script before the user is erased"
expect '' "$(scripts_in after)" "the script afterwards"
