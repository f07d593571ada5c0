#!/bin/bash
# A job without -A is charged to the user's default account; DefaultAccount must be one that the user has.
# sacctmgr(1): DefaultAccount; sbatch(1): --account
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_account pb
add_account pc
add_user alice pa
add_user alice pb
submit alice --hold
expect pa "$(shown job $JOB Account)" "default account"
run sacctmgr -i modify user alice set defaultaccount=pb
expect "0: Modified users...
  alice" "$RC:$OUT"
submit alice --hold
expect pb "$(shown job $JOB Account)" "new default account"
submit alice --hold -A pa
expect pa "$(shown job $JOB Account)" "-A pa"
run sacctmgr -i modify user alice set defaultaccount=pc
expect 1 $RC "exit code"
expect_part "Can't modify because these users aren't associated with new default account 'pc'..." "$OUT$ERR"
run sacctmgr -i add user bob account=pa,pc defaultaccount=pc
expect 'bob|pc' "$(sacctmgr -nP list user bob format=user,defaultaccount)"
