#!/bin/bash
# A job_submit.lua that hangs, exits or crashes fails one submit. It is part of the configuration, and can be tried first.
# docs/operating/extensions.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/extensions.sh"
start_site plain JobSubmitPlugins=lua SlurmctldParameters=muster_lua_seconds=600
SCRIPT=$DIR/etc/job_submit.lua

# No job passes a filter that is missing.
expect_refusal alice "Required plugin type not loaded or initialized"
expect_part "job_submit.lua is missing" "$ERR"
run as alice srun true
expect_match "1 .*job_submit.lua is missing.*" "$RC $ERR" "srun without the filter"
await 30 '*JobSubmitPlugins*all jobs are refused*' muster doctor
submit_filter <<<'function slurm_job_submit() end'
submit alice -H

submit_filter <<'END'
local lfs, calls = require 'lfs', 0
function slurm_job_submit(j)
  calls = calls + 1
  if j.name == 'loop' then note(io.open('/proc/self/stat'):read('n')) while true do os.execute('sleep 1') end end
  if j.name == 'exit' then os.exit(3) end
  if j.name == 'crash' then os.execute('kill -ABRT $PPID') end
  if j.name == 'memory' then j.comment = string.rep('x', 1 << 30) end
  if j.name == 'nil' then j.qos = nil end
  j.partiton = slurm.ESLURM_TYPO
  j.comment = calls .. lfs.attributes('/').mode .. io.popen('squeue -h -j1 -o %u'):read('l')
end
END
# Globals and recent submissions are the leader's.
unset SCENARIO_KILL_LEADER
# fails NAME MESSAGE
fails() {
  expect_refusal alice "Lua function execution failed due to runtime error" -J "$1"
  expect_part "$2" "$ERR"
}
fails exit "job_submit.lua: its process has ended (exit status: 3)"
fails crash "job_submit.lua: its process has ended (signal: 6"
fails memory "not enough memory"
fails nil "$SCRIPT:9: job_desc.qos cannot be nil"
submit alice -H
expect 3directoryalice "$(job_values Comment)"
must scontrol reconfigure
submit alice -H
expect 1directoryalice "$(job_values Comment)"
await 10 '*job_desc.partiton cannot be written*slurm.ESLURM_TYPO does not exist*' cat "$DIR"/log/c?.*

# Others are served meanwhile, and the worker ends with its controller.
for signal in KILL TERM; do
  sbatch -J loop --wrap true &>/dev/null &
  LOOPING=$!
  await 20 '[0-9]*' cat "$RECORDS/notes"
  submit bob -H
  kill "$LOOPING"
  until_true 60 "a leader" find_leader || exit 1
  kill -"$signal" "$(<"$DIR/run/$LEADER.pid")"
  until_true 60 "the end of $LEADER" is_gone "$LEADER" || exit 1
  start_controller "$LEADER"
  await 20 '' grep -s '^State:.[RS]' "/proc/$(noted)/status"
done

must muster filter test "$SCENARIOS/../deploy/package/examples/job_submit.lua" -- --uid=alice -J big --mem=0 -t5 -p debug
expect "big of alice: changed /   shared: (not set) -> 0 /   message: --mem=0 takes all memory of a node, so the job gets whole nodes / jobs: 1, changed: 1" \
  "$(one_line <<<"$OUT")"
submit alice -H -J a -t5
submit bob -H -J b
echo 'function slurm_job_modify() end function slurm_job_submit(j) return j.time_limit == 5 and 2051 or j.comment .. j.typo end' >new.lua
run muster filter test new.lua --last 2
expect_match "1 b of bob: failed.*new.lua:1: attempt.*job_desc.typo does not exist.a of alice: refused.*jobs: 2, failed: 1, refused: 1" "$RC $OUT"
run as alice muster filter test new.lua
expect "1 muster: error: Access/permission denied" "$RC $ERR"

VERSION=$(muster config history --json | jq '.[-1].version')
expect '' "$(grep -rl lfs.attributes "$DIR/spool"; as alice muster config show 2>&1 | grep lfs)" "who else has the script"
echo 'x = = 1' >>"$SCRIPT"
expect_part "+ job_submit.lua:13: x = = 1" "$(muster config diff)"
run scontrol reconfigure
expect_match "1 .*$SCRIPT:13: unexpected symbol near '='.*" "$RC $ERR"
printf '\xef\xbb\xbf-- ge\xe4ndert\r\nfunction slurm_job_submit() while true do end end\r\n' >"$SCRIPT"
run scontrol reconfigure
expect_part "the function slurm_job_modify is missing" "$ERR"
echo 'function slurm_job_modify() end' >>"$SCRIPT"
touch -d 2001-01-01 "$SCRIPT"
must scontrol reconfigure
sed -i s/muster_lua_seconds=600/muster_lua_seconds=1/ "$SLURM_CONF"
must scontrol reconfigure
fails any "job_submit.lua: it was stopped after 1 s"
must muster config rollback "$VERSION"
submit alice -H
expect 1directoryalice "$(job_values Comment)"

cp "$SCENARIOS/../deploy/package/examples/job_submit.lua" "$SCRIPT"
sed -i s/muster_lua_seconds=1/muster_lua_seconds=600/ "$SLURM_CONF"
must scontrol reconfigure
must as alice sbatch --external -H -t600 -p debug
