#!/bin/bash
# The example of burst_buffer.lua stages data in and out with the user's rights, also through failovers. Jobs wait for their pool.
# Slurm's Burst Buffer Guide; burst_buffer.conf(5); scancel(1) --hurry.
# shellcheck disable=SC2016 # the job expands them
EXAMPLE=$(<"$(dirname "$0")/../../deploy/package/examples/burst_buffer.lua")
. "$(dirname "$0")/../lib/scenario.sh"
need setpriv jq
start_site plain

ETC=$(dirname "$SLURM_CONF")
INVALID='Burst Buffer request invalid'
ALL='#BB_LUA pool=fast capacity=2M'
buffer() { squeue -h -t all -j "$1" -O 'State:|,BurstBufferState:|,Reason:'; }
await_buffer() { await 30 "$2" buffer "$1"; }

expect_refusal alice "$INVALID" --bb='#BB_LUA'
mkdir -m 1777 fast
sed "s|'/fast'|'$WORK/fast'|; s|1024 \* 1024|2|" <<<"$EXAMPLE" >"$ETC/burst_buffer.lua"
cat >>"$ETC/burst_buffer.lua" <<LUA
for _, name in ipairs { 'data_in', 'data_out' } do
  local copy = _G['slurm_bb_' .. name]
  _G['slurm_bb_' .. name] = function(...)
    os.execute('while [ -e $WORK/stop-' .. name .. ' ]; do sleep 0.1; done')
    return copy(...)
  end
end
function slurm_bb_real_size(_, _, _, job) return slurm.SUCCESS, job.name == 'grows' and '3M' or nil end
function slurm_bb_pre_run(_, _, _, _, job) return job.name == 'unmounted' and slurm.ERROR or slurm.SUCCESS, 'no mount' end
LUA
echo BurstBufferType=burst_buffer/lua >>"$SLURM_CONF"
printf 'DenyUsers=bob\r\nPollInterval=soon\r\n' >"$ETC/burst_buffer.conf"
run scontrol reconfigure
expect_match '.*burst_buffer.conf:2.*PollInterval: expected.*' "$ERR"
sed -i 2d "$ETC/burst_buffer.conf"
must scontrol reconfigure

expect_refusal bob 'Burst Buffer permission denied' --bb='#BB_LUA'
for wrong in pool=fast '#BB_LUA pool=slow' '#BB_LUA pool=fast capacity=much' '#BB_LUA stage_in=input'; do
  expect_refusal alice "$INVALID" --bb="$wrong"
done
expect_part 'burst_buffer/lua: stage_in and stage_out need' "$ERR"
expect_part 'Mounted on' "$(as alice scontrol show bbstat)"

# The first job can never fit, and delays no other. The second fills the pool.
submit alice --bb='#BB_LUA pool=fast capacity=1T'
name="it's \$(id)"
echo data >"$name"
printf '%s\n' '#!/bin/sh' "$ALL" '#BB_LUA stage_in=%d/%x' '#BB_LUA stage_out=%d/result-%j' \
  'cat "$BB_DIR"/in/* >"$BB_DIR/out/copy"' >job
touch stop-data_in stop-data_out
first=$(BB_DIR=/other new_job alice -J "$name" job)
array=$(new_job alice -J "$name" -a 1-2 job)
after=$(new_job alice -d "afterburstbuffer:$first" --wrap true)
await_buffer "$first" 'PENDING|staging-in|BurstBufferStageIn'
await_buffer "$array" 'PENDING|pending|BurstBufferResources'
expect_part 'It needs 2MiB of pool fast' "$(muster why "$array")"
expect_match ".*=fast Granularity=1MiB TotalSpace=2MiB FreeSpace=0 UsedSpace=2MiB.* JobID=$first .*" "$(scontrol show burst)"
kill_leader
rm stop-data_in
await_buffer "$first" 'STAGE_OUT|staging-out|burst_buffer/lua: Stage-out in progress'
expect "COMPLETED STAGE_OUT staging-out $ALL" \
  "$(squeue --json -j "$first" | jq -r '.jobs[0] | .job_state + [.burst_buffer_state, .burst_buffer] | join(" ")' | head -1)"
kill_leader
await_reason "$after" Dependency
rm stop-data_out
await_state "$after" COMPLETED 30
expect 'data alice' "$(<"result-$first/copy") $(stat -c %U "result-$first/copy")"
await_buffer "${array}_2" 'COMPLETED|complete|None'
expect 'data data data' "$(cat result-*/copy | xargs)"

# A failed stage-in holds the job, and a release begins anew. A failed stage-out keeps the data.
install -m 600 "$name" secret
printf '#BB_LUA stage_in=%s\r\n#BB_LUA stage_out=/etc/result\r\n' "$WORK/secret" >lines
submit alice --bbf=lines --wrap 'cp "$BB_DIR/in/secret" "$BB_DIR/out"'
await_buffer "$JOB" 'PENDING|staging-in|*JobHeldAdmin: slurm_bb_data_in failed: cp: *Permission denied'
chmod 644 secret
must scontrol release "$JOB"
await_buffer "$JOB" 'STAGE_OUT|staging-out|*slurm_bb_data_out failed: mkdir: *'
expect "data $JOB" "$(<"fast/job-$JOB/out/secret") $(squeue -h -o '%i %t' | sed -n 's/ SO//p')"
must as alice scancel --hurry --me
await_buffer "$JOB" 'COMPLETED|complete|*'

submit alice -J unmounted --bb="$ALL"
await_buffer "$JOB" 'PENDING|complete|burst_buffer/lua: slurm_bb_pre_run failed: no mount'
must scancel "$JOB"
submit alice -J grows --bb="$ALL"
await_buffer "$JOB" 'PENDING|staging-in|*slurm_bb_real_size failed: the pool has no space for it'
must scancel "$JOB"

# Each run has its own buffer, and so has each component that asks for one.
submit alice --bb="$ALL"$'\n'"#BB_LUA stage_out=$WORK/runs" --wrap 'touch "$BB_DIR/out/${SLURM_RESTART_COUNT:-0}"; sleep 1000'
await 30 0 ls "fast/job-$JOB/out"
must scontrol requeue "$JOB"
await_restart "$JOB"
await 30 1 ls "fast/job-$JOB/out"
must scancel --hurry "$JOB"
await_buffer "$JOB" 'CANCELLED|complete|None'
expect 0 "$(ls runs)"
expect_match "$WORK/fast/job-[0-9]+" "$(as alice srun -Q --bb="$ALL" printenv BB_DIR)"
printf '%s\n' '#!/bin/sh' '#SBATCH -n1' '#SBATCH hetjob' '#SBATCH -n1' "$ALL" 'echo "$BB_DIR." $(srun --het-group=1 printenv BB_DIR)' >job
JOB=$(new_job alice -o het job)
await 30 "*. $WORK/fast/job-$((JOB + 1))" cat het
await 30 '' ls fast

# A buffer outlives the setting. A stage-in that takes too long is stopped.
touch stop-data_in
submit alice --bb="$ALL"
await 30 '*slurm_bb_data_in*' muster why "$JOB"
sed -i 's/^BurstBufferType/#&/' "$SLURM_CONF"
must scontrol reconfigure
expect_part 'have a burst buffer' "$OUT$ERR"
kill_leader
sed -i 's/^#BurstBufferType/BurstBufferType/' "$SLURM_CONF"
echo StageInTimeout=1 >"$ETC/burst_buffer.conf"
must scontrol reconfigure
await_buffer "$JOB" 'PENDING|complete|*slurm_bb_data_in failed: it was stopped after 1 s'
expect '' "$(ls fast)"
