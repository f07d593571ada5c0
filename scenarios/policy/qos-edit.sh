#!/bin/bash
# A QOS keeps priority, flags, preempt list, times and factors; -1 or an empty value clears them; unknown flags are
# named and refused.
# sacctmgr(1): SPECIFICATIONS FOR QOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq1 priority=5
add_qos pq2
expect 'pq1|5||00:00:00||1.000000|cluster' "$(sacctmgr -nP list qos pq1 format=name,priority,flags,gracetime,preempt,usagefactor,preemptmode)"
run sacctmgr -i modify qos pq1 set priority=77 flags=denyonlimit,nodecay preempt=pq2 gracetime=30 usagefactor=2.5 limitfactor=2 preemptmode=cancel maxwall=1:30:00 maxtresperuser=cpu=4,gres/gpu=1
expect "0: Modified qos...
  pq1" "$RC:$OUT"
expect 'pq1|77|DenyOnLimit,NoDecay|00:00:30|pq2|2.500000|2.000000|cancel|01:30:00|cpu=4,gres/gpu=1' "$(sacctmgr -nP list qos pq1 format=name,priority,flags,gracetime,preempt,usagefactor,limitfactor,preemptmode,maxwall,maxtrespu)"
manage modify qos pq1 set maxtresperuser=cpu=-1 maxwall=-1 priority=-1 preempt= flags=-1
expect 'pq1|0||||gres/gpu=1' "$(sacctmgr -nP list qos pq1 format=name,priority,flags,preempt,maxwall,maxtrespu)"
run sacctmgr -i modify qos pq1 set flags=bogus
expect 1 $RC "exit code"
expect_part "Unknown QOS flag used in:
  'bogus'" "$OUT$ERR"
run sacctmgr -i add qos pq1
expect "1: Nothing new added." "$RC:$OUT"
run sacctmgr -i delete qos pq2
expect "0: Deleting QOS(s)...
  pq2" "$RC:$OUT"
