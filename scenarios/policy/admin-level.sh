#!/bin/bash
# An Operator may manage accounts, but only an administrator may change admin levels; None may manage nothing.
# sacctmgr(1): AdminLevel
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
add_user bob pa
run as alice sacctmgr -i add account pb
expect 1 $RC "AdminLevel None: exit code "
manage modify user alice set adminlevel=operator
expect 'alice|Operator' "$(sacctmgr -nP list user alice format=user,admin)"
run as alice sacctmgr -i add account pb
expect 0 $RC "AdminLevel Operator: exit code "
run as alice sacctmgr -i modify user bob set adminlevel=admin
expect 1 $RC "Operator raising a level: exit code "
expect_part "You must be a super user to modify a users admin level" "$ERR"
submit bob --hold
run as alice scancel $JOB
expect 0 $RC "Operator's scancel of another's job: exit code "
run as alice scontrol reconfigure
expect_match "1 only root and SlurmUser may change the configuration.*slurm_reconfigure error:Invalid user id" \
  "$RC $(one_line <<<"$ERR")" "an operator is told who may reconfigure"
run as bob scontrol reconfigure
expect "1 slurm_reconfigure error:Invalid user id" "$RC $ERR"
