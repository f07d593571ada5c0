#!/bin/bash
# Processes that a job put into the background, in a session of their own, are gone when the job has ended
# Source: github EpiModel/EpiModel#963, sgl-project/sglang#23627, radical-cybertools/radical.pilot#3267
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root -o /dev/null --wrap "setsid sh -c 'echo \$\$ >$WORK/a; exec sleep 400' </dev/null >/dev/null 2>&1 & srun sh -c '(setsid sleep 401 >/dev/null 2>&1 & echo \$! >$WORK/b)'; sleep 1")
eventually 50 is_over "$id" || wrong "did not end: $(shown job "$id" JobState)"
sleep 1
for f in a b; do
  p=$(cat $f)
  [ "$(cat "/proc/$p/comm" 2>/dev/null)" = sleep ] && {
    kill "$p"
    wrong "process $f still runs"
  }
done
exit 0
