#!/bin/bash
# A log that hangs does not stop the leader. A leader whose worker threads hang is replaced, and `muster status` says so.
# docs/operating/controllers.md: Health checks
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
. "$(dirname "$0")/../lib/share.sh"
need strace
write_site_files() { mount_share; }
start_controller() {
  local log=$DIR/log/$1.log
  [ "$1" != c1 ] || log=$SHARE/c1.log
  start "$1" "$BIN/muster-controller" -D -L "$log" --name "$1" --pidfile "$DIR/run/$1.self.pid"
}
start_site plain SlurmctldDebug=debug DebugFlags=Steps,TraceJobs
make_leader c1

hang_share
# Each of these jobs causes lines in the log.
for _ in {1..10}; do must timeout 60 srun true; done
await 20 "*c1, for * s: the log: $SHARE/c1.log does not answer*" muster status
wake_share
eventually 20 eval '! muster status | grep -q "the log"' || fail "no hang" "$(muster status)" "after the share is back"

# strace holds each worker in its next system call. Raft's thread goes on.
make_leader c1
workers=()
for task in /proc/"$(cat "$DIR/run/c1.pid")"/task/*; do
  [ "$(cat "$task/comm")" != worker ] || workers+=(-p "${task##*/}")
done
strace -o /dev/null -e inject=all:delay_enter=600s "${workers[@]}" 2>"$DIR/log/strace.out" &
await 20 '*leadership was handed over*' cat "$SHARE_SERVER/c1.log"
expect_accepted "after the handover"
await 20 '*c1 hangs: its port accepts connections*' muster status

kill -9 $!
eventually 30 eval '! muster status 2>&1 | grep -qE "hangs|cannot serve"' || fail "a healthy c1" "$(muster status)"

# Right after its death, a follower is no longer counted.
make_leader c2
kill_daemons c3
run muster upgrade check
expect_match '1 .*Not safe.*c3.*' "$RC $OUT"
expect_part '2 of 3 voters answer' "$(muster status)"
