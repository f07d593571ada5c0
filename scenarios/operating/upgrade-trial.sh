#!/bin/bash
# A file that an older release has ignored is named and tried, and the upgrade is not finished while its trial fails.
# docs/operating/upgrade.md
. "$(dirname "$0")/../formats/recorded.bash"
unpack 2
start_controllers
level() { muster upgrade status --json | jq .feature_level; }
all_know_more() { muster upgrade status | grep -q 'every controller supports level'; }
eventually 30 all_know_more || fail "a newer level" "$(muster upgrade status)"
old=$(level)

plugstack=$(dirname "$SLURM_CONF")/plugstack.conf
echo 'required /nonexistent/site.so' >"$plugstack"
run muster upgrade check
expect_match "1 .*JobSubmitPlugins: after upgrade finish.*Not safe.*plugstack.conf begins to act.*site.so.*" "$RC $OUT"
run muster upgrade finish
expect_match "1 .*plugstack.conf begins to act.*" "$RC $ERR"
expect "$old" "$(level)"

echo 'optional /nonexistent/site.so' >"$plugstack"
must muster upgrade finish
[ "$(level)" -gt "$old" ] || fail "a level above $old" "$(level)"
