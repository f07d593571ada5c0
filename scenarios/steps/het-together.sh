#!/bin/bash
# Components wait for each other and for the limits of their sum, and are requeued together. `N+1` changes one.
# heterogeneous_jobs.html "Managing Jobs".
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

all() { queued "$JOB" "%i $1" | sort | cut -d' ' -f2- | xargs; }
add_account physics grpjobs=1
add_user alice physics
submit alice -t 10 -d singleton -n1 : -n2
await 15 "AssocGrpJobsLimit AssocGrpJobsLimit" all %r
must scontrol update jobid="$JOB+1" timelimit=5
expect "10:00 5:00" "$(all %l)"
must sacctmgr -i modify account physics set grpjobs=2
await 15 "R R" all %t
echo data >source
expect_part "individual component" "$(scontrol requeue "$JOB+1" 2>&1)"
must as alice sbcast -j "$JOB+1" source copy
expect 2 "$(as alice sbcast -j "$JOB" source copy 2>&1 | grep -c 'File exists')" "sbcast reaches both"
must scancel "$JOB+1"
await 15 "R CA" all %t
must scontrol requeue "$JOB"
await 15 "PD PD" all %t
must scontrol update jobid="$JOB" starttime=now
await 15 "R R" all %t
