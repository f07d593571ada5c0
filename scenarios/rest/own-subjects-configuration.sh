#!/bin/bash
# reconfigure has the safeguards of scontrol. Root reads and compares versions. A checked text can include no file of the host.
# docs/reference/rest.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
start_rest_site AccountingStoragePass=hidden KillWait=4
ROOT=$(token root) ALICE=$(token alice)
set_kill_wait() { sed -i "s/^KillWait=.*/KillWait=$1/" "$SLURM_CONF"; }

set_kill_wait soon
api "$ALICE" GET reconfigure
expect_error 422 2010
api "$ROOT" GET reconfigure
expect_match '422 .*soon.*' "$STATUS $(got '.errors[0].source')"
set_kill_wait 5
(umask 077 && echo '# hush' >"$DIR/etc/more.conf")
echo 'Include more.conf' >>"$SLURM_CONF"
api "$ROOT" GET reconfigure
expect_match '422 more.conf: not all users can read this file.*' "$STATUS $(got '.errors[0].source')"
sed -i /more.conf/d "$SLURM_CONF"
echo FenceAuto=no >"$DIR/etc/fence.conf"
must_api "$ROOT" GET reconfigure
rm "$DIR/etc/fence.conf"
# The same files may undo their own change, by any controller or by the command.
set_kill_wait 4
must scontrol reconfigure
set_kill_wait 6
URL=http://127.0.0.2:6830 must_api "$ROOT" GET reconfigure
must_api "$ALICE" GET conf
expect '[6,false]' "$(got '[.slurm_conf.KillWait, (tostring | contains("hidden"))]')"
must env -u VISUAL EDITOR='sed -i s/KillWait=6/KillWait=7/' muster config edit
api "$ROOT" GET reconfigure
expect_match '422 stale base.*' "$STATUS $(got '.errors[0].source')"

API=/muster/v1
must_api "$ROOT" GET config/versions
expect "$(muster config history --json | jq -c .)" "$(got .versions)"
must_api "$ROOT" GET config/version/4
expect FenceAuto=no "$(got '.files[] | select(.path | endswith("fence.conf")).text')" "a file that the host lacks"
must_api "$ROOT" GET 'config/diff?from=1&to=4'
expect "$(muster config diff 1 4)" "$(got '.lines[]')"
for path in versions version/1 'diff?from=1&to=2'; do
  api "$ALICE" GET "config/$path"
  expect 422 "$STATUS" "$path"
done

draft() { printf '%s\n' ClusterName=new SlurmctldHost=c "$@" | jq -Rs '{text: ., files: [{path: "more", text: "NodeName=m"}]}'; }
api "$ALICE" POST config/check "$(draft)"
expect 422 "$STATUS"
api "$ROOT" POST config/check "$(draft 'NodeName=n[1-8]' 'Include more' 'PartitionName=p Nodes=ALL')"
expect '[true,9,1]' "$(got '[.valid, .nodes, .partitions]')"
api "$ROOT" POST config/check "$(draft "Include $SLURM_CONF")"
expect_match 'false 3 .*not part of this configuration.*' \
  "$(got '[.valid, (.diagnostics[] | select(.severity == "error") | .line, .message)] | join(" ")')"
for line in 'NodeName=n[1-60000]' "#$(printf %300000s .)"; do
  api "$ROOT" POST config/check "$(draft "$line")"
  expect_error 422 9202
done
