#!/bin/bash
# A wrong word or file is refused by every check, and no stored setting keeps a daemon from starting.
# docs/operating/configure.md: What is refused
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=../lib/outages.sh
. "$SCENARIOS/lib/outages.sh"
unset SCENARIO_KILL_LEADER
start_site plain
# The line of a host's own file would override that of a stored version.
sed -i /^TLSType=/d "$SLURM_CONF"
must scontrol reconfigure

# copy_with LINE...: a copy of the files in ./new.
copy_with() { rm -rf new && cp -r "$DIR/etc" new && printf '%s\n' "$@" >>new/slurm.conf; }
# await_stored TEXT NODE: the controller and the node have stored a version with this text.
await_stored() {
  local stored
  for stored in "$DIR"/state/*/c1/config "$DIR/spool/$2"; do
    eventually 20 grep -rqs "$1" "$stored" || fail "the version in $stored" "an older one"
  done
}
restart_controller() { kill_daemons c1 && start_controller c1; }
# roll_back VERSION: the number that the rollback gets.
roll_back() { await 30 "*version $1 is in force*" sh -c 'muster config rollback 2 2>&1'; }
expect_refused() {
  local command
  for command in 'config check' 'config apply' adopt; do
    # shellcheck disable=SC2086 # the command has several words
    run muster $command new/slurm.conf
    expect_match "1 .*$1.*" "$RC $OUT $ERR" "muster $command"
  done
}

copy_with SlurmctldParameters=muster_replica_port=682O
expect_refused 'muster_replica_port=682O is not a port'
copy_with JobSubmitPlugins=lua
ln -s /nonexistent new/job_submit.lua
expect_refused 'link to /nonexistent'
rm new/job_submit.lua
printf '\xff\xfe-\0' >new/job_submit.lua
expect_refused 'job_submit.lua:1: unexpected symbol'
echo 'if a then' >new/job_submit.lua
expect_refused "'end' expected"
echo 'function slurm_job_submit() end' >new/job_submit.lua
expect_refused slurm_job_modify
copy_with $'MailDomain=b\xe4r'
expect_refused 'has a byte that is not UTF-8'
copy_with JobCompType=jobcomp/filetxt JobCompLoc=jobs.txt
expect_refused 'JobCompLoc must be an absolute path'
OPEN_TO_ALL=(AuthType=auth/none 'NodeName=far NodeAddr=192.0.2.1 State=FUTURE')
copy_with "${OPEN_TO_ALL[@]}"
expect_refused 'loopback.*192.0.2.1'

# No check of the files can know that another program has a port.
need python3
start squatter python3 -c 'import signal, socket; held = [socket.create_server(("", port)) for port in (7100, 7101)]; open("held", "w"); signal.pause()'
eventually 20 test -e held || fail "a port in use" "none"
copy_with SlurmctldParameters=muster_replica_port=7100
sed -i 's/7001-7004/7001,7002,7003,7101/' new/plain.conf
must muster config apply new/slurm.conf
await_stored muster_replica_port=7100 n4
restart_controller
restart_node n4
roll_back 4
for name in c1 n4; do await 20 '*cannot listen on *:710[01]*' cat "$DIR/log/$name.out"; done
must srun -w n4 true

# The leader tries certificates and keys. If they are forced in, daemons keep their protection, and users wait for the rollback.
copy_with AuthType=auth/slurm
run muster config apply new/slurm.conf
expect_match '1 .*c1 could not use these settings.*slurm.key.*' "$RC $ERR" "a missing key"
copy_with TLSType=tls/s2n TLSParameters=ca_cert_file=/nonexistent/ca.pem "SlurmdLogFile=$SLURM_CONF/log"
run muster config apply new/slurm.conf
expect_match '1 .*c1 could not use these settings.*/nonexistent/ca.pem.*' "$RC $ERR" "a missing certificate"
must muster config apply --force new/slurm.conf
await_stored /nonexistent/ca.pem n3
restart_controller
restart_node n3
await 30 '*c1: AuthType or TLSType, for *ca.pem*' muster doctor --no-jobs
await 30 '*c1 serves only administrators*ca.pem*' as alice sinfo
await 30 '*cannot open SlurmdLogFile*ca.pem*keeps the authentication and TLS*' cat "$DIR/log/n3.out"
roll_back 6
await 30 n3 as alice srun -w n3 printenv SLURMD_NODENAME

# A stored auth/none is not used off loopback: munge still serves. The stored port for clients is in use too.
copy_with "${OPEN_TO_ALL[@]}" SlurmctldPort=7101
must muster config apply --force new/slurm.conf
await_stored auth/none n3
restart_controller
await 30 '*c1: AuthType or TLSType, for *192.0.2.1*' muster doctor --no-jobs
must as alice sinfo
roll_back 8
