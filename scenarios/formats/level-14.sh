#!/bin/bash
# The stores and spools of feature level 14 open, list what they listed then, and the cluster continues.
# "muster upgrade check" names a changed default, which acts after the upgrade.
# docs/reference/stability.md
# shellcheck source=scenarios/formats/recorded.bash
. "$(dirname "$0")/recorded.bash"
expect_stores_to_continue 2-level-14

changed_defaults() { muster upgrade check --json | jq -r '.changed_defaults[]'; }
submit carol -H -A chemistry
expect chemistry "$(queued "$JOB" %a)" "the account at level 14"
await 30 '*lack the account chemistry*: *carol*' changed_defaults
await 30 '*every controller supports level*' muster upgrade status
must muster upgrade finish
submit carol -H -A chemistry
expect "$(sacctmgr -nP show user carol format=defaultaccount)" "$(queued "$JOB" %a)" "the account at level 15"
expect '' "$(changed_defaults)" "the changed defaults after the upgrade"
