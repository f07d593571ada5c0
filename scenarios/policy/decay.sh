#!/bin/bash
# Usage halves every PriorityDecayHalfLife: with 2 minutes, each minute's calculation leaves 0.7071 of it.
# slurm.conf(5): PriorityDecayHalfLife, PriorityCalcPeriod; waits for a priority calculation (1 minute)
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site gang

add_qos pf usagefactor=1000
add_account pa
add_user alice pa qos=pf defaultqos=pf
submit alice -n4 --wrap 'sleep 1'
await_state $JOB COMPLETED
await 10 '[1-9]*' share pa alice rawusage
U=$(share pa alice rawusage)
n=375
while
  V=$(share pa alice rawusage)
  [ "$V" = "$U" ] && [ $((n -= 1)) -gt 0 ]
do sleep 0.2; done
expect_near 0.7071 "$(awk -v u=$U -v v=$V 'BEGIN {print v/u}')" 0.006 "part of the usage left"
