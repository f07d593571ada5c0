#!/bin/bash
# A token can describe a user whom the controllers do not know, and can be the key to the metrics.
# slurm.conf(5): use_jwt_client_ids, MetricsAuthUsers, SlurmctldHttpAuthParameters
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site MetricsType=metrics/openmetrics MetricsAuthUsers=bob PrivateData=jobs 'PartitionName=lab Nodes=n1 AllowGroups=lab'

# token_with CLAIMS [KEY FILE]
token_with() {
  signed HS256 "$(jq -nc "$1 | .exp = $((EPOCHSECONDS + 900))")" -mac HMAC -macopt "hexkey:$(basenc -w0 --base16 "${2:-$KEY}")"
}
user_of() { api "$1" GET ping && echo "$STATUS $(got .meta.client.user)"; }
edit_conf() { sed -i "$1" "$SLURM_CONF" && must scontrol reconfigure; }
metrics() { await_api && curl -s --noproxy '*' -o /dev/null -w '%{http_code}' ${2:+-H "Authorization: Bearer $2"} "http://127.0.0.1:6817/$1"; }

# Readers of metrics
BOB=$(token bob) ALICE=$(token alice) ROOT=$(token root)
for page in metrics metrics/jobs; do
  expect "401 401 403 200 200" "$(for it in '' a.b.c "$ALICE" "$BOB" "$ROOT"; do metrics $page "$it" && echo; done | xargs)" $page
done
(umask 077 && head -c 32 /dev/urandom >"$KEY.http")
edit_conf "\$aSlurmctldHttpAuthParameters=jwt_key=$KEY.http"
READER=$(token_with '{sun: "bob"}' "$KEY.http")
await 20 200 metrics metrics "$READER"
expect_match "401 511 .*" "$(metrics metrics "$BOB") $(user_of "$READER")" "each key opens only its own pages"

# Identities
DANA='{sun: "alice", uid: 4321, gid: 4400, id: {name: "dana", gecos: "", dir: "/", shell: "/bin/sh", groups: {lab: 4401}}}'
expect "200 alice" "$(user_of "$(token_with "$DANA")")" "without the word"
edit_conf '/^AuthAltParameters/s/$/,use_jwt_client_ids/'
await 20 "200 dana" user_of "$(token_with "$DANA")"
must_api "$(token_with "$DANA")" POST job/submit \
  "$(job "echo \$SLURM_JOB_USER \$(id -u) \$($BIN/srun id -G)" 'partition: "lab", standard_output: "out"')"
await 20 "dana 4321 4400 4401" cat out
for fault in 'del(.id.groups)' '.uid = 4294967295' '.id.name = "a\nb"'; do
  expect "200 alice" "$(user_of "$(token_with "$DANA | $fault")")" "$fault"
done
for wrong in "$(token_with "$DANA" "$KEY.http")" "$(token_with "$DANA | .nbf = 4e9")"; do
  expect_match "511 .*" "$(user_of "$wrong")" "a token that is not valid"
done
edit_conf 's/use_jwt_client_ids/&_only/'
await 20 "511 *" user_of "$ALICE"
expect "200 dana" "$(user_of "$(token_with "$DANA | del(.sun, .id.groups) | .id.gids = [1]")")" "with gids"
