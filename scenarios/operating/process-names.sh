#!/bin/bash
# The kernel cuts the name of a process after 15 bytes, also inside a character. Such a process is measured and killed
# like any other, also when its supervisor is gone. SIGUSR1 and SIGUSR2 do not end a supervisor.
# proc(5); docs/operating/confinement.md
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain
cp /bin/sleep моделирование

submit alice -D "$WORK" --wrap './моделирование 1000'
await 10 1 pgrep -cu alice -f '^\./.* 1000'
must scancel "$JOB"
await 10 "" pgrep -u alice
await 10 idle sinfo -ho %T

# shellcheck disable=SC2016 # for the shell of the job
submit alice -D "$WORK" -o out --wrap 'echo $SLURMD_NODENAME $PPID $(ps -o ppid= $PPID); exec ./моделирование 1000'
await 10 1 pgrep -cu alice -f '^\./.* 1000'
await 10 '[1-9]*' sstat -nP -j "$JOB.batch" -o maxrss
read -r node supervisor guard <out
kill -USR1 "$guard" "$supervisor"
kill -USR2 "$guard" "$supervisor"
await 10 '[1-9]*' sstat -nP -j "$JOB.batch" -o maxrss
kill -9 "$(cat "$DIR/run/$node.pid")" "$guard" "$supervisor"
eventually 10 is_gone "$node"
start_node "$node"
await 10 "" pgrep -u alice -r R,S,D,T
