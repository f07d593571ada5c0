#!/bin/bash
# With UsePAM, each step runs in one session of the service "slurm". A failure drains the node of a batch job, as in Slurm.
# slurm.conf(5) UsePAM.
# shellcheck disable=SC2016 # the tasks expand these
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps UsePAM=1

mount -t tmpfs -o mode=755 pam /etc/pam.d
printf '%s\n' 'alice - locks 777' 'alice - nofile 500' >limits
printf '%s\n' '#!/bin/sh' "echo \$PAM_TYPE \$PAM_USER >>$WORK/sessions" >note
chmod +x note
printf '%s\n' "session required pam_limits.so conf=$WORK/limits" "session required pam_exec.so $WORK/note" \
  'auth required pam_permit.so' >/etc/pam.d/slurm

must as alice srun -n2 bash -c 'echo $(ulimit -x) $(ulimit -Sn) $(ulimit -Hn)'
expect "777 500 500 777 500 500" "$(xargs <<<"$OUT")" "the limits of the session bound those of srun"
await 15 "open_session alice close_session alice" words cat sessions
expect "$(ulimit -x)" "$(as bob srun -Q bash -c 'ulimit -x')" "another user"

printf '%s\n' 'auth required pam_permit.so' 'session required pam_deny.so' >/etc/pam.d/slurm
run as alice srun true
expect 1 "$RC" "a session that is refused"
expect_part "task 0 launch failed: Slurmd could not execve job" "$ERR"
await 15 idle sinfo -ho %T -p debug
submit alice -w n1
await 15 "batch job complete failure" sinfo -hR -n n1 -o %E
await_state "$JOB" PENDING
