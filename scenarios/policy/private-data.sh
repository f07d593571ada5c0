#!/bin/bash
# Users see their own records, coordinators those of their accounts, and operators all.
# slurm.conf(5), slurmdbd.conf(5): PrivateData
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos PrivateData=accounts,events,jobs,reservations,usage,users

add_account pa,pb
add_user alice,bob pa
add_user carol pb adminlevel=operator
manage add coordinator account=pa names=bob
for user in alice bob carol; do submit $user -w n4; done
add_reservation r1 start=now duration=10 nodes=n1 users=alice
add_reservation r2 start=now duration=10 nodes=n2 accounts=pa
add_reservation r3 start=now duration=10 nodes=n3 users=root

# seen COMMAND...: the first word of each line, for each of the users.
seen() { for user in alice bob carol; do as $user "$@" | awk '{ print $1 }' | sort | xargs; done | one_line; }
expect 'alice / alice bob / alice bob carol' "$(seen squeue -h -o %u)" squeue
expect 'alice / alice bob / alice bob carol' "$(seen sacct -anXP -o user)" sacct
expect 'alice / alice bob / alice bob carol root' "$(seen sshare -anP -o user)" sshare
expect 'alice / alice bob / alice bob carol root' "$(seen sacctmgr -nP list associations format=user)" associations
expect 'alice / bob / alice bob carol root' "$(seen sacctmgr -nP list users format=user)" users
expect ' / pa / pa pb root' "$(seen sacctmgr -nP list accounts format=account)" accounts
expect 'r1 r2 / r2 / r1 r2 r3' "$(seen sinfo -hT)" reservations
for what in events reservations transactions; do
  run as bob sacctmgr list $what
  expect "1  Error with request: Access/permission denied" "$RC $ERR" $what
  must as carol sacctmgr list $what
done
run as carol scontrol update node=n4 state=drain reason=x
expect "1 slurm_update error: Invalid user id" "$RC $ERR" "an operator's change of a node"
