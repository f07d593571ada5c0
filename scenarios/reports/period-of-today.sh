#!/bin/bash
# For sacct, a time without a day is today, also if it has not come yet. A period that ends before it begins is an error.
# sacct(1): --starttime, --endtime
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

# It is about noon in this zone, so the day does not end meanwhile.
export TZ="NOON$(($(date -u +%-H) - 12))"
submit root
await_state "$JOB" RUNNING
expect "$JOB" "$(sacct -nXP -S 00:00 -E 23:59 -o JobID)"
for period in "-S now -E now-1day" "-S 23:59" "-E now-2days"; do
  # shellcheck disable=SC2086 # a word for each option
  run sacct $period
  expect_match '1 sacct: error: Start time \(.*\) requested is after end time \(.*\)\.' "$RC $ERR"
done
