#!/bin/bash
# Another user can see a job, but not cancel, hold or change it
# Source: github ROCm/spur#482 (attach to any job), ROCm/spur#274
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold -o /dev/null --wrap true)
as() { setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }
as scancel "$id" >out 2>&1
[ "$(shown job "$id" JobState)" = PENDING ] || wrong "cancelled by another user"
grep -q 'Access/permission denied' out || wrong "scancel says: $(cat out)"
as scontrol update JobId="$id" TimeLimit=5 >out 2>&1 && wrong "changed by another user"
as scontrol release "$id" >out 2>&1
[ "$(shown job "$id" JobState)" = PENDING ] || wrong "released by another user"
as scontrol update NodeName="$(sinfo -h -N -o %N | head -1)" State=DRAIN Reason=x >out 2>&1 && wrong "a node was drained by a user"
exit 0
