#!/bin/bash
# A change of accounting alters what it names and nothing else, and exit code 0 means that it was made.
# Observed on Slurm 26.05. The unit tests of sacctmgr try each condition of accounts, users, QOS and licenses.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd AccountingStoreFlags=job_comment PrivateData=users
API=/slurmdb/v0.0.45 ROOT_TOKEN=$(token root) CLUSTER=$(conf ClusterName)
listed() { words sacctmgr -nP list "$@"; }
state() { sacctmgr -Q dump "$CLUSTER" file=state.cfg && cat state.cfg && sacct -anPX -o jobid,comment; }

# changes_nothing WORD...: sacctmgr fails, and the state is still BEFORE.
changes_nothing() {
  run sacctmgr -i "$@"
  expect "1 $BEFORE" "$RC $(state)" "$*"
}

add_qos high
add_account top maxjobs=1
add_account sub parent=top minpriothresh=5
add_account lab defaultqos=high
add_user alice,bob sub
manage add user alice account=lab qos=high partition=retired
submit alice --wrap true
await_end "$JOB"
must sacctmgr dump "$CLUSTER" file=all.cfg
BEFORE=$(state)

changes_nothing modify account top set parent=sub
expect_part "Requested parent account sub is a child of top" "$ERR"
changes_nothing add user bob account=lab
changes_nothing modify user alice where account=lab set qos=normal
for condition in {cluster,endtime,jobid,starttime,user,wckey}= {cluster,wckey}=nosuch user=bob user-=alice "jobid=$JOB.0" "''"; do
  changes_nothing modify job where "$condition" set comment=changed
  changes_nothing modify job where "jobid=$JOB" "$condition" set comment=changed
done
changes_nothing modify account set rawusage=0
changes_nothing modify account lab set defaultqos=
changes_nothing modify qos high set flags=
changes_nothing archive dump purgejobafter=
: >empty.cfg
changes_nothing load empty.cfg clean
for word in cluster= clean=qos empty.cfg --readonly; do changes_nothing load all.cfg "$word"; done

# REST: each filter of a deletion is empty or matches nothing, and a POST has a filter that its body contradicts.
for filter in {account,cluster,default_qos,id,parent_account,partition,qos}={,%2C,999}; do
  api "$ROOT_TOKEN" DELETE "associations?user=bob&$filter"
  expect_match '304|422' "$STATUS" "$filter"
done
for path in {account,user,qos}/{,%2C,%22%22}; do
  api "$ROOT_TOKEN" DELETE "$path"
  [ "$STATUS" != 200 ] || fail "a refusal of $path" "$BODY"
done
for path in qos?name={,normal} config?user=bob "job/$JOB?users=bob"; do
  api "$ROOT_TOKEN" POST "$path" '{"qos": [{"name": "high", "priority": 3}], "extra": "changed"}'
  expect_error 422 9000 "$path"
done
api "$ROOT_TOKEN" POST associations '{"associations": [{"account": "top", "parent_account": "sub"}]}'
expect_part "is a child of top" "$BODY"
expect "$BEFORE" "$(state)" "after the requests of REST"
must_api "$ROOT_TOKEN" POST qos?name=high '{"qos": [{"name": "high", "priority": 3}]}'

# A coordinator does not see other users, and still changes their associations. The right follows a new name.
manage add coordinator account=sub names=bob
manage modify user bob set newname=carol
must as carol sacctmgr -i modify user alice set maxjobs=0
expect "lab| sub|0" "$(listed assoc user=alice format=account,maxjobs)"

# A change names the accounts that inherit it.
must sacctmgr -i modify account top set maxjobs=3
expect "top of root sub sub U = carol" "$(words sed -n 's/.* A = //p' <<<"$OUT")"

# A list that loses its last QOS is inherited again, without that one.
manage modify account sub set qos+=high
manage modify user carol set qos=high
manage modify user carol set qos-=high
expect normal "$(listed assoc user=carol format=qos)"
manage modify account sub set qos=

# A move leaves users with a default QOS that they may not use, and the root has no QOS. A dump of that loads again.
manage modify account sub set parent=lab
manage modify cluster "$CLUSTER" set qos=
expect "|high" "$(listed assoc user=carol format=qos,defaultqos)"
add_qos first,second
manage modify qos first set preempt=second
BEFORE=$(state)
cp state.cfg all.cfg
manage delete qos first,second
manage modify cluster "$CLUSTER" set qos=normal
manage load all.cfg clean
expect "$BEFORE" "$(state)" "after the load"
