#!/bin/bash
# A user with several jobs on a node logs in to the job from which the connection comes. If that is unknown, the options decide.
# pam_slurm_adopt's guide; slurm.conf(5): ulimit_pam_adopt; docs/operating/confinement.md.
. "$(dirname "$0")/../lib/scenario.sh"
need /usr/bin/python3
write_site_files() {
  sed -i 's/NodeAddr=127.0.0.1/NodeAddr=127.0.1.[1-4]/' "$DIR/etc/plain.conf"
  printf '%s\n' "127.0.0.1 localhost $(hostname)" '127.0.2.3 n3.example.org' >"$DIR/etc/hosts"
  mount --bind "$DIR/etc/hosts" /etc/hosts
}
start_site plain PrologFlags=Contain LaunchParameters=ulimit_pam_adopt
install_pam -N n1
start_job() {
  submit alice "$@"
  await_state "$JOB" RUNNING
  await 15 "*$JOB *batch*" scontrol liststeps n1
}
from() { echo "$1 40000 127.0.1.1 22"; }

# joined SSH_CONNECTION: the job of such a login, and its limit of resident memory.
joined() {
  rm -f seen
  # shellcheck disable=SC2016 # the login expands it
  local script='echo $(scontrol listpids "*" n1 | grep "^$$ " | cut -c 10-17) $(ulimit -m) >seen'
  log_in alice "export SLURM_CONF=$SLURM_CONF; $script" "$1" >said 2>&1
  cat seen 2>/dev/null || grep -o 'Access denied.*' said
}

# The oldest job connects to its own host, with a socket of each family.
cat >connect.py <<'PYTHON'
import socket, time
server = socket.create_server(('127.0.0.1', 2222))
clients = [socket.create_connection((host, 2222)) for host in ['127.0.0.1', '::ffff:127.0.0.1']]
print(*[client.getsockname()[1] for client in clients], flush=True)
time.sleep(1000)
PYTHON
start_job -w n1 --mem=100 --wrap "/usr/bin/python3 $WORK/connect.py >$WORK/ports" && local_job="$JOB 102400"
start_job -w 'n[1-3]' --mem=200 && wide_job="$JOB 204800"
start_job -w 'n[1-2]' --mem=300 && narrow_job="$JOB 307200"
start_job -w n1 --mem=400 && newest_job="$JOB 409600"
eventually 20 test -s ports || wrong "the job has not connected"
read -ra client_ports <ports
for port in "${client_ports[@]}"; do
  expect "$local_job" "$(joined "127.0.0.1 $port 127.0.0.1 2222")" "from the same host"
done
expect "$wide_job" "$(joined "$(from 127.0.1.3)")" "from the NodeAddr of n3"
expect "$wide_job" "$(joined "$(from 127.0.2.3)")" "from another address of n3"
expect "$narrow_job" "$(joined "$(from 127.0.1.2)")" "from a node of two jobs"
expect "$newest_job" "$(joined "$(from 127.0.1.4)")" "from a node of no job"
expect "$newest_job" "$(joined '')" "without ssh"

install_pam -N n1 --action-unknown=deny
expect "$wide_job" "$(joined "$(from 127.0.1.3)")" "a known job, with deny"
expect_part "you have several jobs on this node" "$(joined "$(from 127.0.1.2)")"
install_pam -N n1 --action-unknown=allow
expect "$(ulimit -m)" "$(joined "$(from 127.0.1.2)")" "a login outside of the jobs"
run log_in bob true
expect_part "you have no active jobs on this node" "$OUT$ERR"

# A suspended job takes no login.
must scontrol suspend "${wide_job% *}"
await 15 "*it is suspended" joined "$(from 127.0.1.3)"
install_pam -N n1 --action-unknown=deny --action-adopt-failure=allow
expect "$(ulimit -m)" "$(joined "$(from 127.0.1.3)")" "a login beside its suspended job"
install_pam -N n1
expect "$newest_job" "$(joined "$(from 127.0.1.3)")" "the next job"
