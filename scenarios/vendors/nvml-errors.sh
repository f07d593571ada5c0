#!/bin/bash
# A library that fails, leaks or hangs ends no job, and the doctor names it. The watch begins again when the library works.
# A node that is out of service releases its GPUs. gpu-library.c stands in for NVML.
# docs/internals/nodes.md#gpu-libraries
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
write_site_files() {
  # shellcheck disable=SC2016 # the epilog expands it
  printf '#!/bin/bash\nPATH=/usr/bin:/bin\n%s\necho "users: $(library_users)" >%s/epilog\n' \
    "$(declare -f library_users)" "$RECORDS" | install /dev/stdin "$DIR/etc/epilog"
}
start_site plain "${GPU_SITE[@]}" Epilog=/run/scenario/etc/epilog SlurmctldParameters=enable_expedited_requeue,muster_gpu_faults
echo 18 >"$DIR/init-error"
add_gpus
log() { cat "$DIR/log/g1.out"; }
expect_no_harm() { expect 'RUNNING 0 mixed none' "$(job_state "$JOB") $(shown job "$JOB" Restarts) $(gpu_node_state)" "$1"; }
resume() { eventually 40 scontrol update NodeName=g1 State=RESUME || wrong "the node cannot be resumed after its repair"; }

# The driver's packages were upgraded without a reboot.
await 30 '*muster_gpu_faults: *nvmlInit_v2 failed with error 18*' gpu_findings
await 30 '*GPU library: *nvmlInit_v2 failed with error 18*' gpu_findings
submit alice -p gpu --gpus=2 --auto-resume --wrap 'sleep 3600'
await_state "$JOB" RUNNING
rm "$DIR/init-error"
await 40 '' gpu_findings

echo 999 >"$DIR/event-error"
await 30 '*nvmlEventSetWait_v2 failed with error 999*' gpu_findings
rm "$DIR/event-error"
echo 999 | tee "$DIR"/memory-error-{1,2} >/dev/null
await 30 '*nvmlDeviceGetMemoryInfo failed with error 999*' gpu_findings
expect_no_harm "errors of all GPUs"
rm "$DIR"/memory-error-*

touch "$DIR/driver-leaks"
await 30 '*is replaced, because it has * open files*' log
rm "$DIR/driver-leaks"
await 40 '' gpu_findings
echo 31 >"$DIR/xid"
await 30 '*Xid 31, which is not in*' log
hung=$(pgrep -x muster-gpus) || wrong "no process watches the GPUs"
kill -STOP "$hung"
eventually 70 test ! -e "/proc/$hung" || wrong "a process that hangs is not killed"
echo 13 >"$DIR/xid"
await 30 '*Xid 13, which is not in*' log
expect_no_harm "a leak and a hang"
cancel "$JOB"
await 30 'idle none' gpu_node_state

# The driver asks for a reset. The epilog could do that, and the node can be resumed without a restart of its daemon.
submit alice -p gpu --gpus=1 --wrap 'sleep 3600'
await_state "$JOB" RUNNING
echo 1 >"$DIR/action-2"
await 30 'fail GPU /dev/nvidia2 needs a reset' gpu_node_state
cancel "$JOB"
await 30 'users: ' cat "$RECORDS/epilog"
rm "$DIR/action-2"
resume

# One GPU has no handle, from before the daemon's start.
echo 999 >"$DIR/handle-error-2"
restart_gpu_node
await 30 'fail GPU /dev/nvidia2 keeps failing: *' gpu_node_state
echo 15 >"$DIR/handle-error-2"
restart_gpu_node
await 30 'fail GPU /dev/nvidia2 is lost' gpu_node_state
run scontrol update NodeName=g1 State=RESUME
expect 1 "$RC" "the exit code of RESUME with a lost GPU"
rm "$DIR/handle-error-2"
restart_gpu_node
resume

# A drain, the state FAIL and the end of the setting all release the GPUs.
for state in DRAIN FAIL; do
  await 30 muster-gpus library_users
  must scontrol update NodeName=g1 State=$state Reason=reset
  await 30 '' library_users
  resume
done
await 30 muster-gpus library_users
sed -i 's/,muster_gpu_faults//' "$SLURM_CONF"
must scontrol reconfigure
await 30 '' library_users
