#!/bin/bash
# A portal creates and changes accounts, users and QOS. A request changes only what differs, all of it or nothing.
# slurmrestd(8)
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStorageType=accounting_storage/slurmdbd
API=/slurmdb/v0.0.45 ROOT_TOKEN=$(token root)
post() { must_api "$ROOT_TOKEN" POST "$1" "$(jq -nc "$2")"; }
own_settings() { sacctmgr -nP show association account=physics woplimits format=user,partition,share,grptres,maxjobs,qos | xargs; }

post config '{
  qos: [{name: "high", flags: ["DENY_LIMIT"], usage_factor: 0.1, preempt: {list: ["low"], mode: ["REQUEUE"]}}, {name: "low"}],
  accounts: [{name: "Physics", coordinators: [{name: "alice"}]}, {name: "science"}],
  associations: [{account: "physics", parent_account: "science", qos: ["+high"],
    max: {jobs: {active: 5}, tres: {total: [{type: "cpu", count: 8}, {id: 4, count: 2}]}}}],
  users: [{name: "alice", default: {account: "physics", wckey: "lattice"}}]}'
must_api alice POST users_association \
  '{"association_condition": {"users": ["bob"], "accounts": ["physics"], "partitions": ["", "debug"], "association": {"fairshare": 2147483647}}}'
post associations '{associations: [{account: "physics", user: "bob", max: {jobs: {active: 2}}}]}'
expect '||1|cpu=8,node=2|5|+high alice||1||| bob||parent||2| bob|debug|parent|||' "$(own_settings)"
post qos '{qos: [{name: "high", priority: 6}]}'
expect '6|DenyOnLimit|0.100000|low|requeue' "$(sacctmgr -nP show qos high format=priority,flags,usagefactor,preempt,preemptmode)"
must_api alice GET user/alice
expect '["",""]' "$(got '.users[0].default | [.account, .wckey]')"
must_api alice GET 'user/alice?with_assocs=true&with_wckeys=true'
expect '["physics","lattice"]' "$(got '.users[0].default | [.account, .wckey]')"

TRANSACTIONS=$(sacctmgr -nP show transactions)
for list in config accounts users tres 'associations?Exclude+limits+from+parents'; do
  must_api "$ROOT_TOKEN" GET "$list"
  api "$ROOT_TOKEN" POST "${list%%\?*}" "$BODY"
  expect '200 []' "$STATUS $(got .warnings)" "$list, sent back"
done
expect "$TRANSACTIONS" "$(sacctmgr -nP show transactions)" "changes"

# refused NUMBER MEMBERS: beside a record that is right.
refused() {
  api "$ROOT_TOKEN" POST config "$(jq -nc "{accounts: [{name: \"new\"}], $2}")"
  expect_error 422 "$1" "$2"
}
refused 2066 'associations: [{account: "physics", qos: ["nosuch"]}]'
refused 9202 'associations: [{account: "physics", shares_raw: 4294967296}]'
refused 9202 'qos: [{name: "low", usage_factor: 1e300}]'
refused 9000 'qos: [{priority: 1}]'
refused 9000 'qos: [{name: "low"}, {name: "LOW"}]'
refused 9000 'users: [{name: "bob", coordinators: [{name: "nosuch"}]}]'
refused 9000 'users: [{name: ("a" * 257)}]'
refused 2036 'tres: [{type: "license", name: "nosuch"}]'
expect '' "$(sacctmgr -nP show account new)"
api bob POST users '{"users": [{"name": "bob", "administrator_level": ["Operator"]}]}'
expect_error 422 2002
api alice POST associations '{"associations": [{"account": "physics", "shares_raw": 9}]}'
expect_error 422 2002 "a coordinator's own account"
post qos '{qos: [{name: "low", priorty: 1}]}'
expect '#/qos[0]/priorty/' "$(got '.warnings[].source')"

post associations '{associations: [{account: "physics", qos: [], max: {jobs: {active: {infinite: true}}}}]}'
expect_match '..1.cpu=8,node=2...high .*' "$(own_settings)" "an absent list stays"
post associations '{associations: [{account: "physics", qos: [""], max: {tres: {total: [{type: "cpu", count: -1}, {type: "node", count: 3}]}}}]}'
expect '||1|node=3|| alice||1||| bob||parent||2| bob|debug|parent|||' "$(own_settings)"
