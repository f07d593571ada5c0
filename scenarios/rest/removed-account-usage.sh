#!/bin/bash
# A removed account stays in the reports of its last parent: in sreport, in the REST API, and with PrivateData.
# docs/operating/accounts.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
export TZ=UTC
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStorageTRES=gres/gpu PrivateData=usage
ROOT=$(token root)
# The account science has physics with alice's usage, and below that lattice with bob's.
cp -r "$SCENARIOS/operating/old-site/first" .
echo 1714521600 >first/until
must muster import slurm --from first
manage add coordinator account=science names=carol

# report USER [CONDITION]...
report() {
  as "$1" sreport -nP -t hours cluster AccountUtilizationByUser start=2024-03-01 end=2024-05-01 format=account,login,used "${@:2}" | xargs
}

all_reports() {
  local user
  for user in root "${USERS[@]}"; do
    echo "$user: $(report "$user")"
    echo "$user, science: $(report "$user" accounts=science)"
  done
  API=/muster/v1 must_api "$ROOT" GET 'usage/tree?since=1709251200&until=1714521600'
  got '.rows[] | "\(.depth) \(.account) \(.user) \(.used_s)"'
  API=/muster/v1 must_api "$ROOT" GET 'usage?since=1709251200&until=1714521600'
  got '.accounts[] | "\(.lineage) \(.total_s)"'
  API=/slurmdb/v0.0.45 must_api "$ROOT" GET 'associations?Include%20usage=true&account=science&usage_start=2024-03-01&usage_end=2024-05-01'
  got '.associations[].accounting[].allocated.seconds'
}
expect_same_reports() { expect '' "$(diff before <(all_reports))" "differences in the reports $1"; }

all_reports >before
expect 'science||90 physics||90 physics|alice|30 lattice||60 lattice|bob|60' "$(report carol accounts=science)" "the coordinator's report"
expect 'science||60 physics||60 lattice||60 lattice|bob|60' "$(report bob accounts=science)" "a member's report"

manage delete user bob
manage delete account lattice
expect_same_reports "without the account"
add_user alice science
manage modify user alice set defaultaccount=science
manage delete account physics
expect_same_reports "without its parent"

# An account that is added again takes its usage to the new place, also when it is removed there.
add_account theory
add_account lattice parent=theory
expect 'science||30 physics||30 physics|alice|30' "$(report root accounts=science)" "the report of the old parent"
manage delete account lattice
expect 'theory||60 lattice||60 lattice|bob|60' "$(report root accounts=theory)" "the report of the new parent"
expect '' "$(report carol accounts=lattice)" "the report of the former coordinator"
