#!/bin/bash
# squeue prints a value, not a question mark or nothing, for TIME_LEFT and its neighbours, of waiting and running jobs
# Source: github ROCm/spur#815, ufs-community/ufs-weather-model#2379
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

r=$(new_job root -t 5 -o /dev/null --wrap 'sleep 40') w=$(new_job root -t 5 --hold -o /dev/null --wrap true) u=$(new_job root --hold -o /dev/null --wrap true)
eventually 30 is_state "$r" RUNNING || wrong "did not start"
sleep 2
[[ $(squeue -h -j "$r" -o '%M %L %l') =~ ^0:[0-5][0-9]\ 4:[0-5][0-9]\ 5:00$ ]] || wrong "running: $(squeue -h -j "$r" -o '%M %L %l')"
[ "$(squeue -h -j "$w" -o '%M %L %l')" = "0:00 5:00 5:00" ] || wrong "waiting: $(squeue -h -j "$w" -o '%M %L %l')"
[[ $(squeue -h -j "$u" -o '%M %L %l') =~ ^0:00\ (UNLIMITED|INVALID|[0-9:-]*)\ (UNLIMITED|[0-9:-]*)$ ]] || wrong "no limit given: $(squeue -h -j "$u" -o '%M %L %l')"
