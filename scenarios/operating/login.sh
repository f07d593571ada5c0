#!/bin/bash
# Users log in only where they have a job, also while no daemon answers. Root and listed groups always may. The login
# ends with the job.
# pam_slurm_adopt's guide; docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain PrologFlags=Contain
install_pam -N n1 --allow-group carol
denied() {
  run pamtester login "$1" acct_mgmt
  expect 1 "$RC" "$1"
  expect_part "Access denied by Muster: $2" "$OUT$ERR"
}

submit bob -w n2
denied alice 'you have no active jobs on this node'
must log_in root true
must log_in carol true

submit alice -w n1
await_state "$JOB" RUNNING
await 15 '*done*' pamtester login alice acct_mgmt
denied bob 'you have no active jobs on this node'

# An error denies all but root.
install_pam -N no-such-node
denied alice 'Unable to determine'
must log_in root true
install_pam -N n1

# With this line, ~/.pam_environment could load a library into a program of root.
echo '@include other' >>/etc/pam.d/login
echo 'session required pam_env.so user_readenv=1' >/etc/pam.d/other
denied alice '/etc/pam.d/login has user_readenv=1'
install_pam -N n1
rm /etc/pam.d/other

for name in "${CONTROLLERS[@]}" n1; do kill -STOP "$(cat "$DIR/run/$name.pid")"; done
log_in alice 'trap "" TERM; echo $$ >pid; exec sleep 1000' >/dev/null 2>&1 &
eventually 15 test -s pid || wrong "no login without daemons"
for name in "${CONTROLLERS[@]}" n1; do kill -CONT "$(cat "$DIR/run/$name.pid")"; done
await 15 "*$(cat pid) *extern*" scontrol listpids "$JOB" n1
cancel "$JOB"
has_ended "$(cat pid)" || wrong "the login has outlived its job"
denied alice 'you have no active jobs on this node'
