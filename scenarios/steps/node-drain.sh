#!/bin/bash
# DRAIN needs a reason; the node finishes its jobs (DRAINING) and takes none (DRAINED); sinfo -R tells who, when and
# why; UNDRAIN and RESUME take it back.
# scontrol(1) update node State, Reason; sinfo(1) -R.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

s() { sinfo -h -p debug -n n4 -o "${1:-%T}" | tr -d '*'; }
expect "You must specify a reason when DOWNING or DRAINING a node. Request denied rc=1" "$(scontrol update nodename=n4 state=drain 2>&1) rc=$(
  scontrol update nodename=n4 state=drain 2>/dev/null
  echo $?
)" "no reason"
expect "slurm_update error: Invalid user id" "$(as alice scontrol update nodename=n4 state=drain reason=x 2>&1)" "by a user"
j=$(new_job alice -w n4 --wrap 'until [ -e '"$WORK"'/go ]; do sleep 0.2; done')
await_state "$j" RUNNING
scontrol update nodename=n4 state=drain reason="bad fan"
expect "draining drng" "$(s '%T %t')"
expect "bad fan|root(0)|n4" "$(sinfo -R -h -o '%E|%U|%N')" "sinfo -R"
expect_match "MIXED\+DRAIN" "$(scontrol show node n4 | sed -n 's/^ *State=\([^ ]*\).*/\1/p')"
k=$(new_job alice -w n4 --wrap true)
eventually 15 eval 'squeue -h -j '"$k"' -o %R | grep -q ReqNodeNotAvail'
expect "(ReqNodeNotAvail, UnavailableNodes:n4)" "$(squeue -h -j "$k" -o %R)"
touch go
await_end "$j"
eventually 10 eval '[ "$(s)" = drained ]' || fail drained "$(s)"
expect COMPLETED "$(job_state "$j")" "its job ended well"
scontrol update nodename=n4 state=undrain
expect none "$(s %E)" UNDRAIN
await_end "$k"
eventually 15 is_idle
scontrol update nodename=n4 state=drain reason=y
scontrol update nodename=n4 state=resume
expect "idle" "$(s)" RESUME
