#!/bin/bash
# The health program and a prolog lie on a shared file system that hangs. The node keeps its lease and its job, says what
# hangs, and ends on SIGTERM. When the file system answers again, the job that waited for the prolog runs.
# docs/operating/automation.md: File systems that hang
. "$(dirname "$0")/../lib/scenario.sh"
unset SCENARIO_KILL_LEADER
need bindfs
[ -c /dev/fuse ] || { echo "it needs FUSE" && exit 77; }
SHARE=/run/scenario/share
write_site_files() {
  mkdir -p "$SHARE" "$DIR/server"
  printf '#!/bin/sh\n' | tee "$DIR/server/nhc" >"$DIR/server/prolog.1"
  chmod 755 "$DIR"/server/*
  start share bindfs -f -o entry_timeout=0,attr_timeout=0 "$DIR/server" "$SHARE"
  until_true 10 "the share" mountpoint -q "$SHARE" || exit 1
  printf '%s\n' ProofOfDeath=lease LeaseSec=20 >"$DIR/etc/fence.conf"
}
start_site plain "HealthCheckProgram=$SHARE/nhc" HealthCheckInterval=1 "Prolog=$SHARE/prolog.*"
await 30 '*Nodes that keep a lease: n\[1-4\]' muster fence list
submit alice -w n1 --no-requeue -D "$WORK" --wrap 'touch runs; until [ -e go ]; do sleep 0.2; done'
running=$JOB
until_true 30 "the job" test -e runs || exit 1

kill -STOP "$(cat "$DIR/run/share.pid")"
submit alice -w n2 --no-requeue --wrap true
await 30 "*HealthCheckProgram: $SHARE/nhc has not answered*" cat "$DIR/log/n1.out"
await 30 "*n\[1-4\]: Prolog: $SHARE/prolog.? does not answer*" muster doctor --no-jobs
# hang_seconds: how long the health program has hung.
hang_seconds() { muster doctor --no-jobs | sed -n 's/.*HealthCheckProgram: .*, for \([0-9]*\) s/\1/p' | head -1; }
outlasts_lease() { [ "$(hang_seconds)" -gt 21 ] 2>/dev/null; }
until_true 40 "a hang that is longer than the lease" outlasts_lease
expect RUNNING "$(job_state "$running")"
restart_node n1

kill -CONT "$(cat "$DIR/run/share.pid")"
touch go
await_state "$running" COMPLETED 30
await_state "$JOB" COMPLETED 30
await 30 "*HealthCheckProgram: $SHARE/nhc answers again*" cat "$DIR/log/n2.out"
