#!/bin/bash
# `scontrol setdebug` and `setdebugflags` change what controllers and nodes log, through a change of the leader, until
# the next reconfiguration. Lines about a job have the id that users know.
# scontrol(1): setdebug, setdebugflags
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmdTimeout=12

# lines DAEMONS TEXT
lines() { cat "$DIR"/log/$1.out | grep -c -- "$2"; }
last_change() { grep 'the log has a new level' "$DIR/log/$1.out" | tail -1 | sed 's/.* level=//'; }
refusal() { run "$@" && echo "$RC: $ERR"; }

expect '1: invalid debug level: loud' "$(refusal scontrol setdebug loud)"
expect '1: slurm_set_debug_level error: Invalid user id' "$(refusal as alice scontrol setdebug debug)"
expect_part '1: scontrol: error: no node is named n9' "$(refusal scontrol setdebug debug nodes=n9)"
expect_part '1: DebugFlag Energy: not supported by this version' "$(refusal scontrol setdebugflags +Energy)"

must scontrol setdebug verbose
must scontrol setdebugflags +tracejobs +Steps +Agent +AuditRPCs
must scontrol setdebugflags -AuditRPCs
must scontrol setdebugflags +Agent nodes=n1
must scontrol setdebug debug nodes=n2
kill_leader
expect 'verbose Agent,Steps,TraceJobs' "$(conf SlurmctldDebug) $(conf DebugFlags)"
for name in c1 c2 c3; do await 15 '4 flags="Agent,Steps,TraceJobs"' last_change $name; done
await 15 '3 flags="Agent"' last_change n1
# A node that is still looking for the leader would miss its level, and so have no change to undo.
await 15 '5 flags=""' last_change n2

submit alice -w n1 --array 7 --wrap true
await 15 1 lines n1 "step{job=${JOB}_7 step=batch}: the step ended with exit code 0"
await 15 '[1-9]*' lines n1 "Agent job=${JOB}_7 order=PrepareAttempt"
await 15 '[1-9]*' lines 'c?' "TraceJobs job=${JOB}_7 state=COMPLETED"
await 15 '[1-9]*' lines 'c?' "Steps job=${JOB}_7 step=batch"

# A leader that is killed at once may not have logged the change, and starts again with nothing to change.
scontrol -Q reconfigure || wrong "reconfigure: exit $?"
for name in c1 c2 c3 n1 n2; do await 15 '3 flags=""' last_change $name; done
end_step
expect 'info (null)' "$(conf SlurmctldDebug) $(conf DebugFlags)"
