#!/bin/bash
# A process that SIGKILL cannot end drains its node. Its neighbour runs on, and its CPU is free once it has ended.
# UnkillableStepProgram runs once, and only for its step.
# slurm.conf(5): UnkillableStepTimeout, UnkillableStepProgram
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
write_site_files() {
  printf '%s\n' '#!/bin/sh' "echo \$SLURM_JOB_ID.\$SLURM_STEP_ID \$SLURM_JOB_SLUID >>$RECORDS/unkillable" >"$BIN/unkillable"
  chmod +x "$BIN/unkillable"
}
start_site plain UnkillableStepTimeout=3 KillWait=1 UnkillableStepProgram=/run/scenario/bin/unkillable
mount_share
# This server reads a request and then waits for the share. The kernel lets no signal end such a request.
mkdir "$DIR/upper"
start upper bindfs -f "$SHARE" "$DIR/upper"
until_true 30 "the second share" mountpoint -q "$DIR/upper" || exit 1
submit bob -w n1 && neighbour=$JOB
await_state "$neighbour" RUNNING

hang_share
submit alice -w n1 --wrap "echo \$\$ >$WORK/pid; exec cat $DIR/upper/file"
eventually 20 test -s pid || fail "the start of the job" "$(squeue)"
# The second server has read the request when it waits for the first.
await 20 "*request_wait_answer*" ps -Lo wchan:40= -p "$(<"$DIR/run/upper.pid")"
must scancel "$JOB"
await 20 'drain*Kill task failed*' sinfo -h -n n1 -o '%T %E'
expect D "$(ps -o state= -p "$(<pid)")" "the state of the process"
must srun -w n2 true
advised 'FAILED nodes n1: Kill task failed' \
  'see its log for the processes. Once they have ended: scontrol update NodeName=NAME State=RESUME. Or reboot it'
await 10 "*process $(<pid) *" cat "$DIR/log/n1.out"
await 10 "$JOB.4294967291 s?????????????" cat "$RECORDS/unkillable"
restart_node n1
await 20 "*listening on*listening on*" cat "$DIR/log/n1.out"

wake_share
await_state "$JOB" CANCELLED
await 20 1/3/0/4 eval 'scontrol update NodeName=n1 State=RESUME 2>/dev/null; sinfo -h -n n1 -o %C'
await_cure
expect RUNNING "$(job_state "$neighbour")"
expect 1 "$(wc -l <"$RECORDS/unkillable")" "the runs of UnkillableStepProgram"
