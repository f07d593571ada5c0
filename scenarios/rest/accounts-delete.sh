#!/bin/bash
# A deletion removes what its filters take, and no more. A filter that is empty or unknown is refused.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd PrivateData=users
API=/slurmdb/v0.0.43 ROOT_TOKEN=$(token root)
members() { sacctmgr -nP show association account=physics,lattice format=account,user,partition | xargs; }

must_api "$ROOT_TOKEN" POST associations "$(jq -nc '{associations: [{account: "physics"}, {account: "lattice", parent_account: "physics"},
  {account: "physics", user: ("alice", "bob")}, {account: "physics", user: "bob", partition: "debug"}, {account: "lattice", user: "bob"}]}')"
must_api alice GET associations
expect '["alice"]' "$(got '[.associations[].user] - [""]')" PrivateData

for path in associations associations?{qos=normal,user=,account=physics,user=%22%22} association?user=bob user/bob?account=lattice \
  'associations?account=lattice&'{user=,users=bob,usage_end=1,user=%22%22,limit=1}; do
  api "$ROOT_TOKEN" DELETE "$path"
  expect_error 422 9000 "$path"
done
api "$ROOT_TOKEN" DELETE associations?account=lattice '{"user": "bob"}'
expect_error 422 9000 "a body"
api alice DELETE account/lattice
expect_error 422 2002
for path in 'associations?user=bob&cluster=other' associations?id=999 {account,user,qos}/nosuch; do
  api "$ROOT_TOKEN" DELETE "$path"
  expect 304 "$STATUS" "$path"
done
must_api "$ROOT_TOKEN" DELETE wckey/nosuch

must_api "$ROOT_TOKEN" DELETE 'association?account=physics&user=bob&partition=%22%22'
expect 'physics|| physics|alice| physics|bob|debug lattice|| lattice|bob|' "$(members)"
must_api "$ROOT_TOKEN" DELETE associations?user=bob%2Cnosuch
expect '2 physics|| physics|alice| lattice||' "$(got '.removed_associations | length') $(members)"
must_api "$ROOT_TOKEN" GET user/bob?with_deleted=true
expect '["DELETED"]' "$(got '.users[0].flags')"
must_api "$ROOT_TOKEN" POST users "$BODY"
expect '' "$(sacctmgr -nP show user bob)" "a deleted record, sent back"
must_api "$ROOT_TOKEN" DELETE account/physics
expect '["physics"] ' "$(got .removed_accounts) $(members)"
expect lattice "$(sacctmgr -nP show account physics,lattice format=account)" "the account below stays, as on Slurm 26.05"

# It gets an association again, also if the request lists it among its accounts, and it outlives that one too.
must_api "$ROOT_TOKEN" POST config '{"accounts": [{"name": "lattice"}], "associations": [{"account": "lattice"}]}'
expect 'lattice||' "$(members)"
must_api "$ROOT_TOKEN" DELETE association?account=lattice
expect ' lattice' "$(members) $(sacctmgr -nP show account lattice format=account)"
