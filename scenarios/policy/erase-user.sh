#!/bin/bash
# muster erase-user deletes what the history has about one user, and nothing of others.
# docs/operating/accounts.md: Erase a user
. "$(dirname "$0")/../lib/scenario.sh"
need python3
start_site policy MinJobAge=2

add_account physics
for user in alice bob; do
  add_user $user physics
  submit $user -J "work-of-$user" --wrap 'srun sleep 1'
  await 15 COMPLETED sacct -nXP -j "$JOB" -o state
done
await 30 '' squeue -h -t all
run muster erase-user alice --yes
expect_match '1: .*sacctmgr delete user.*' "$RC: $ERR"
manage delete user alice
# The newest record of each series stays.
add_user carol physics
manage delete user carol
run muster erase-user alice
expect_match '1: .*add --yes' "$RC: $ERR"
run as bob muster erase-user alice --yes
expect 1 "$RC"

must muster erase-user alice --yes
expect "bob" "$(sacct -anPX -o user | xargs)"
expect "" "$(sacctmgr -nP list user alice withdeleted)$(sacctmgr -nP list transactions users=alice)"
expect "" "$(muster audit --user alice | grep submit)"
expect_part submit "$(muster audit --user bob)"
must muster snapshot save snapshot
must muster snapshot inspect snapshot
expect "work-of-bob" "$("$SCENARIOS/lib/unpack-snapshot.py" snapshot | grep -ao 'work-of-[ab][a-z][a-z]' | sort -u)" "the names of jobs in the state"
