#!/bin/bash
# With retention, ten times the jobs take no more room.
# docs/operating/accounts.md: Retention
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
give_clocks
start_site policy MinJobAge=1 Purge{Job,Step,Usage,Event}After=1hour

add_account physics
add_user alice physics
count() { sacct -anPX -S now-9days -E now+9days -o jobid | wc -l; }
sizes=()
for round in $(seq 10); do
  submit alice -a 1-50 --comment "$(head -c 1000 /dev/urandom | base64 -w0)" --wrap true
  await 60 '' squeue -h -t all
  await 30 50 count
  rm -f snapshot && must muster snapshot save snapshot
  sizes+=("$(stat -c %s snapshot)")
  kill_daemons "${CONTROLLERS[@]}"
  shift_clocks "+$((3 * round))h" "${CONTROLLERS[@]}"
  start_again "${CONTROLLERS[@]}"
done
echo "bytes of a snapshot after each round: ${sizes[*]}"
expect_near "${sizes[0]}" "${sizes[9]}" $((sizes[0] / 4)) "the size after ten rounds"
