#!/bin/bash
# Two nodes are frozen during work on the network. A job outlasts its time limit there, and the output of a task on
# another node waits for its frozen srun. An srun that is stopped for as long keeps its step.
# docs/operating/failed-nodes.md
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/fencing.sh"
SLURMD_TIMEOUT=60
confine_machines
start_machines 6 LeaseSec=20 || exit 1
await_witnesses
must muster automation pause
submit root -D "$WORK" -N2 -w n2,n3 -o out --wrap 'srun -N1 -w n3 sh -c "echo first; until [ -e cut ]; do sleep 1; done; echo last"'
with_srun=$JOB
await 20 first cat out
submit root -D "$WORK" -w n1 -t 1 -o limited.out --wrap 'echo first; until [ -e enough ]; do sleep 1; done'
await 20 first cat limited.out
srun -Q -w n4 -D "$WORK" sh -c 'echo first; until [ -e enough ]; do sleep 1; done' >stopped.out 2>&1 &
stopped=$!
await 20 first cat stopped.out
kill -STOP $stopped

for name in n1 n2; do cut_network $name; done
touch cut
sleep 75
touch enough
kill -CONT $stopped
wait $stopped
expect 0 $? "the exit code of the stopped srun"
for name in n1 n2; do mend_network $name; done
await_state "$JOB" COMPLETED 40
await_state "$with_srun" COMPLETED 40
expect "first last" "$(words cat out)" "the output"
