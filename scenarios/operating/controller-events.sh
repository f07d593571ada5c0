#!/bin/bash
# What controllers tell the site: Slurm's lines for jobs in the log, and the programs of reservations and leadership.
# Also the words of slurm.conf that forbid a request. slurm.conf(5); docs/operating/site-programs.md, monitor.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need curl

write_site_files() {
  for name in begin end on off; do
    printf '#!/bin/sh\necho %s "$@" >>%s/calls\n' $name "$RECORDS" >"$BIN/$name"
    chmod 755 "$BIN/$name"
  done
}
P=/run/scenario/bin
start_site plain ResvProlog=$P/begin ResvEpilog=$P/end SlurmctldPrimaryOnProg=$P/on SlurmctldPrimaryOffProg=$P/off \
  SchedulerParameters=max_array_tasks=3,disable_job_shrink SlurmctldParameters=disable_triggers CommunicationParameters=disable_http

# A deleted reservation has no epilog. A busy machine may change the leader, which repeats a prolog.
of_reservations() { grep -E '^(begin|end)' "$RECORDS/calls" | sort -u | one_line; }
must scontrol create reservation ReservationName=deleted Start=now Duration=10 Nodes=n3 Users=root
must scontrol create reservation ReservationName=later Start=now+1hour Duration=10 Nodes=n3 Users=root
must scontrol create reservation ReservationName=short Start=now Duration=10 Nodes=n4 Users=root
await 10 "begin deleted / begin short" of_reservations
must scontrol delete ReservationName=deleted
# The end is refused if it has passed when the request arrives.
must eventually 10 scontrol update ReservationName=short EndTime=now+2
await 10 "begin deleted / begin short / end short" of_reservations

expect_refusal alice "Invalid job array specification" -a 1-4%2
submit alice -H -a 1-9:4
run strigger --set --node --down --program=/bin/true
expect_match "1 .*Requested operation is presently disabled" "$RC $ERR"
status() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' "http://127.0.0.1:6817/$1"; }
expect "403 403 200" "$(status metrics) $(status metrics/jobs) $(status healthz)"

WIDE=$(sbatch --parsable -N2 -w 'n[1-2]' --wrap 'sleep 600')
await_state "$WIDE" RUNNING
for change in NumNodes=1 NodeList=n1; do
  run scontrol update JobId="$WIDE" $change
  expect "1 Requested operation not supported on this system for job $WIDE" "$RC $ERR" $change
done
must scontrol update JobId="$WIDE" NumNodes=2

lines() { grep -hE "(_slurm_rpc|sched|_job_complete).* JobId=$1( |$)" "$DIR"/log/c?.out | sed 's/.* INFO //; s/ SLUID=.*//' | sort | one_line; }
FAILS=$(sbatch --parsable -w n1 --wrap 'exit 3')
OF_FAILS="_job_complete: JobId=$FAILS WEXITSTATUS 3 / _job_complete: JobId=$FAILS done / _slurm_rpc_submit_batch_job: JobId=$FAILS"
OF_FAILS+=" / sched: Allocate JobId=$FAILS NodeList=n1 #CPUs=1 Partition=debug"
await 20 "$OF_FAILS" lines "$FAILS"
must scancel "$WIDE"
await 20 "_slurm_rpc_kill_job: REQUEST_KILL_JOB JobId=$WIDE uid 0 / *" lines "$WIDE"
must sbatch -a 7 --wrap 'kill -9 $$'
await 20 "*_job_complete: JobId=*_7(*) WTERMSIG 9*" cat "$DIR"/log/c?.out

# The leader runs its last program before it ends. The next one does not log old jobs again.
until_true 60 "a leader" find_leader || exit 1
: >"$RECORDS/calls"
kill "$(cat "$DIR/run/$LEADER.pid")"
until_true 60 "the end of $LEADER" is_gone "$LEADER" || exit 1
grep -qx off "$RECORDS/calls" || wrong "SlurmctldPrimaryOffProg has not run"
start_again "$LEADER"
await 20 on grep -m1 -x on "$RECORDS/calls"
must srun true
expect "$OF_FAILS" "$(lines "$FAILS")" "after a restart"
