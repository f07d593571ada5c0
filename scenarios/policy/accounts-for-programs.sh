#!/bin/bash
# Accounts as JSON, and a dump that loses nothing when it is loaded.
# sacctmgr(1): FLAT FILE DUMP AND LOAD
. "$(dirname "$0")/../lib/scenario.sh"
start_site policy

add_qos short priority=7 maxwall=30
add_account lab "Description=\"bob's lab\"" fairshare=7 grptres=cpu=4
add_user alice lab

json() { "${@:2}" --json | jq -c "$1"; }
expect '[7,30]' "$(json '.qos[0] | [.priority.number, .limits.max.wall_clock.per.job.number]' sacctmgr show qos short)"
expect '["lab"]' "$(json '[.associations[].account]' sacctmgr show assoc user=alice)"
expect '["alice","root"]' "$(json '[.users[].name]' sacctmgr show users)"
expect 7 "$(json '.shares.shares[] | select(.name == "lab") | .shares.number' sshare)"
expect 0 "$(json .statistics.jobs_submitted sdiag)"

must sacctmgr dump pol file=dump
manage delete user alice
manage delete account lab
manage delete qos short
manage load dump
expect 'short|7|00:30:00' "$(sacctmgr -nP list qos short format=name,priority,maxwall)"
expect "bob's lab|7|cpu=4" "$(sacctmgr -nP list account lab withassoc format=description,share,grptres | head -1)"

printf '%s\n' '#SCRON --dependency=singleton -J poll' '0 3 1 1 * /bin/true' >entries
must as alice scrontab entries
expect 'poll PENDING' "$(squeue -h -u alice -o '%j %T')"
