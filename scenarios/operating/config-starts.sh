#!/bin/bash
# A wrong word or file is refused by every check, and a stored port that is in use keeps no daemon from starting.
# docs/operating/configure.md: What is refused
export SCENARIO_CONTROLLERS=c1
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
# shellcheck source=../lib/outages.sh
. "$SCENARIOS/lib/outages.sh"
unset SCENARIO_KILL_LEADER
start_site plain

# copy_with LINE: a copy of the files in ./new.
copy_with() { rm -rf new && cp -r "$DIR/etc" new && echo "$1" >>new/slurm.conf; }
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
expect_refused UTF-16
echo 'if a then' >new/job_submit.lua
expect_refused "'end' expected"

# No check of the files can know that another program has a port.
need python3
start squatter python3 -c 'import signal, socket; held = [socket.create_server(("", port)) for port in (7100, 7101)]; open("held", "w"); signal.pause()'
eventually 20 test -e held || fail "a port in use" "none"
copy_with SlurmctldParameters=muster_replica_port=7100
sed -i 's/7001-7004/7001,7002,7003,7101/' new/plain.conf
must muster config apply new/slurm.conf
for stored in "$DIR"/state/*/c1/config "$DIR"/spool/n4; do
  eventually 20 grep -rqs muster_replica_port=7100 "$stored" || fail "the version in $stored" "an older one"
done
kill_daemons c1
start_controller c1
restart_node n4
await 30 '*version 3 is in force*' sh -c 'muster config rollback 1 2>&1'
for name in c1 n4; do await 20 '*cannot listen on *:710[01]*' cat "$DIR/log/$name.out"; done
must srun -w n4 true
