#!/bin/bash
# muster dev takes settings, starts one daemon again, and opens its folder again.
# Muster's own: docs/operating/dev-cluster.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/dev.sh"
# It kills its daemons itself.
unset SCENARIO_KILL_LEADER
prepare_dev

# A wrong setting leaves the folder usable.
dev_refuses "--set cannot change StateSaveLocation, because muster dev chooses it" --set "StateSaveLocation=$WORK/state"
run as alice muster dev --dir kept --set KillWait=soon
expect_match '1 muster: error: --set: .*KillWait.*' "$RC $ERR"
options=(--dir kept --gpus 1 --set KillWait=7 --set 'NodeName=n2 Features=big State=DRAIN Reason=fan')
start_dev alice "${options[@]}"
expect '7 sec' "$(conf KillWait)"
dev_refuses "$WORK/kept: another muster dev runs in this folder" --dir kept

# A job outlives the restart of a running daemon, and that of a killed one.
submit alice -D "$WORK" --auto-resume --gpus=1 -C fast --wrap "echo run >>runs; until [ -e enough ]; do sleep 0.1; done"
await 15 run cat runs
before=$(cat kept/run/n1.pid)
must as alice muster dev restart n1
[ ! -e "/proc/$before" ] || wrong "the old daemon of n1 still runs"
expect '' "$(grep error "$DIR/log/dev.err")" "a restart is no error"
kill -9 "$(cat kept/run/c1.pid)"
must as alice env -u SLURM_CONF muster dev restart c1 --dir kept
touch enough
await 15 COMPLETED sacct -nXP -j "$JOB" -o state
expect run "$(cat runs)"
dev_refuses "slurm.conf has no controller or node n3 with a loopback address" restart n3
run as bob "$BIN/muster" dev restart n1
expect_match '1 .*Permission denied' "$RC $ERR" "another user"

# A daemon that cannot start is reported, and the cluster runs on.
chmod 0 kept/spool/n2
dev_refuses "n2 has ended during its start: see $WORK/kept/log/n2.log" restart n2
chmod 755 kept/spool/n2
stop_dev INT
expect '' "$(processes)" "restarted daemons end too"
dev_refuses "cannot reach muster dev: $WORK/kept/run/restart: Connection refused" restart n1

# The history and the drain are still there, and an edit takes effect.
run as alice muster dev --dir kept --nodes 3
expect_match '1 .*has a cluster with other options: .*--nodes 2.*' "$RC $ERR"
sed -i s/KillWait=7/KillWait=8/ kept/slurm.conf
start_dev alice --dir kept
expect COMPLETED "$(sacct -nXP -j "$JOB" -o state)"
await 15 'drained big' sinfo -h -n n2 -o '%T %f'
await 15 '8 sec' conf KillWait

# The first command line opens it too, even after a crash.
kill -9 "$DEV"
await 15 '' processes
start_dev alice "${options[@]}"
expect $((JOB + 1)) "$(as alice srun -Q printenv SLURM_JOB_ID)"
stop_dev TERM
expect '' "$(processes)"
