#!/bin/bash
# "muster upgrade check" names the accounts, waiting jobs and users who lose access with level 14, and then they do lose it.
# docs/operating/upgrade.md
. "$(dirname "$0")/../formats/recorded.bash"
unpack 2-level-13
start_controllers
all_know_more() { muster upgrade status | grep -q 'every controller supports level'; }
eventually 30 all_know_more || fail "a newer level" "$(muster upgrade status)"

echo AccountingStorageEnforce=associations,qos >>"$SLURM_CONF"
must scontrol reconfigure
must sacctmgr -i add qos paid
must sacctmgr -i add qos part flags=relative
must sacctmgr -i add account guests qos=normal,paid
must sacctmgr -i add account visitors parent=guests
must sacctmgr -i add user alice account=visitors
must sacctmgr -i add coordinator account=guests names=alice
must sacctmgr -i modify user alice set adminlevel=operator
must scontrol create partitionname=own nodes=ALL denyaccounts=guests
submit alice --hold -A visitors -p own -q paid
must sacctmgr -i modify account guests set qos=normal

losses=$(muster upgrade check --json | jq -r '.loses_access[]')
expect_part "DenyAccounts of partition own will also deny these accounts: visitors" "$losses"
expect_part "These waiting jobs will not start in partition own: $JOB" "$losses"
expect_part "because their users lack the QOS paid: $JOB" "$losses"
expect_part "no job may name it: part" "$losses"
expect_match ".*Operators will no longer add, change or delete a QOS: [a-z,]*alice.*" "$losses"
expect_match ".*coordinators will no longer raise a limit[^:]*: [a-z,]*alice.*" "$losses"
expect_part "DenyAccounts of partition own" "$(muster upgrade check)"

must as alice sacctmgr -i modify qos paid set priority=1
must muster upgrade finish
run as alice sacctmgr -i modify qos paid set priority=2
expect 1 "$RC" "exit code"
expect "" "$(muster upgrade check --json | jq -r '.loses_access[]')"
