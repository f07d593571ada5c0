#!/bin/bash
# Cluster time is a day ahead of all clocks. Users and administrators can still make changes, and root corrects it.
# docs/operating/controllers.md: Clocks
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site plain

kill_daemons "${CONTROLLERS[@]}"
shift_clocks +1d "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
expect_accepted "while the controllers are a day ahead of the command"
shift_clocks +0 "${CONTROLLERS[@]}"
kill_daemons "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
expect_accepted "with right clocks"
must scancel -u root
await 20 '' squeue -h

submit alice -t 60 --wrap 'sleep 600'
await_state "$JOB" RUNNING
await 20 '*Cluster time is 86??? s ahead*muster clock correct*' muster status
advised 'warning clocks .*cluster time is' 'if the clocks are right: muster clock correct'
run as alice muster clock correct
expect 1 "$RC" "a user's correction"
must muster clock correct
expect_match '^cluster time was set back by 86[0-9]{3} s$' "$OUT" "the correction"
await_cure
for when in "after the correction" "with the next leader"; do
  started=$(date -d "$(squeue -h -j "$JOB" -o %S)" +%s)
  expect_match '^-?[0-9]{1,2}$' "$(($(date +%s) - started))" "seconds since the start of the job, $when"
  expect RUNNING "$(job_state "$JOB")" "the job $when"
  must muster clock correct
  expect "cluster time is not ahead of the leader's clock" "$OUT" "another correction $when"
  must muster replica transfer
done
running=$JOB
submit alice --begin=now+1hour --wrap true
await 20 BeginTime squeue -h -j "$JOB" -o %r
must scancel "$running"
await 20 'CANCELLED*' sacct -nXP -j "$running" -o state
await 20 '*correct-time*' muster audit
