#!/bin/bash
# The name service does not know a user for a while. The user's crontab stays, and goes on afterwards.
# docs/using/waiting.md: scrontab
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '#SCRON -J nightly -o /dev/null\n0 3 * * * until [ -e end ]; do sleep 0.1; done\n' >table
must as bob scrontab table
JOB=$(squeue -h -n nightly -o %i)
must scontrol update JobId="$JOB" StartTime=now
await_state "$JOB" RUNNING
users=$(cat /etc/passwd)
grep -v ^bob: <<<"$users" >"$DIR/etc/passwd"
# The next leader has not looked the user up yet.
must muster replica transfer
touch end
await 15 '*does not know the user of a crontab*' cat "$DIR"/log/c?.out
echo "$users" >"$DIR/etc/passwd"
await 30 'PENDING BeginTime' queued "$JOB" '%T %r'
expect "$(cat table)" "$(scrontab -u bob -l)" "the crontab"
