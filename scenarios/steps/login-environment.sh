#!/bin/bash
# --export=NONE gives what `su - USER` gives. If the login fails, the job is requeued and held, and no node is drained.
# sbatch(1) --get-user-env.
. "$(dirname "$0")/../lib/scenario.sh"
need su
start_site steps

# write_su_rules LINE...
write_su_rules() { printf '%s\n' 'auth required pam_permit.so' "$@" | tee /etc/pam.d/su >/etc/pam.d/su-l; }
mount -t tmpfs -o mode=755 pam /etc/pam.d
echo 'OF_PAM DEFAULT=yes' >pam_env.conf
write_su_rules 'account required pam_permit.so' "session required pam_env.so conffile=$WORK/pam_env.conf readenv=0"

cat >.bash_profile <<'PROFILE'
printf 'Quota=3, and no end of the line'
module() { echo "loaded $2"; }
export -f module
export TWO_LINES=$'a\nb' OWN=login
sleep 777 &
PROFILE
cat >script <<'SCRIPT'
#!/bin/bash
module load gcc
echo "$TWO_LINES $OWN pam=$OF_PAM quota=$Quota left=$(pgrep -cf 'sleep 77[7]')"
SCRIPT
output() {
  local job
  job=$(new_job alice -o out --export=OWN=job script)
  await_end "$job"
  words cat out
}
expect "loaded gcc a b job pam=yes quota= left=0" "$(output)" "through su"
write_su_rules 'account required pam_deny.so'
expect "loaded gcc a b job pam= quota= left=0" "$(output)" "su refuses the user"
write_su_rules 'account required pam_permit.so' 'session required pam_permit.so'

# A job can be cancelled while its profile runs.
echo 'touch begun; sleep 777' >.bash_profile
submit alice --export=NONE
eventually 15 test -e begun || wrong "the profile did not run"
cancel "$JOB"
expect "CANCELLED 0" "$(job_state "$JOB") $(pgrep -cf 'sleep 77[7]')" "cancelled during the login"

echo 'exit 1' >.bash_profile
submit alice --export=NONE --no-requeue
await_state "$JOB" CANCELLED
expect_part "user env retrieval failed" "$(muster why "$JOB")" "the cause of the cancel"
submit alice --export=NONE -N2 --wrap "touch $WORK/ran"
await 15 'PENDING user env retrieval failed requeued held' queued "$JOB" '%T %r'
await 15 idle sinfo -ho %T -p debug
[ ! -e ran ] || wrong "the script ran without its environment"
rm .bash_profile
must as alice scontrol release "$JOB"
must scontrol update JobId="$JOB" StartTime=now
await_state "$JOB" COMPLETED
