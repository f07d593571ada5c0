#!/bin/bash
# An operator suspends a job: its processes stop on all nodes, its cores are free, and its time stands still. That outlasts
# a restart of the node daemon, and the time in which a stopped srun would count as lost.
# scontrol(1): suspend, resume
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_user alice pa
cat >work <<'SCRIPT'
echo $$ >"pid$SLURM_PROCID"
until [ -e finish ]; do sleep 0.2; done
echo finished
SCRIPT
# Prints the number of stopped tasks.
stopped() { ps -o state= -p "$(cat pid0),$(cat pid1)" | grep -c '[TD]'; }

submit alice -w 'n[1-2]' -n2 -c8 -t1 -D "$PWD" -o out --wrap 'srun bash work'
FIRST=$JOB
await 15 0 stopped
run as alice scontrol suspend $FIRST
expect "1 Access/permission denied for job $FIRST" "$RC $ERR"
must scontrol suspend $FIRST
await 15 2 stopped
USED=$(queued $FIRST %M)
expect "idle 0/8/0/8" "$(sinfo -h -p main -n n1 -o '%T %C')"
submit alice -w n1 -n8 --wrap true
await_state $JOB COMPLETED

kill -9 "$(cat "$DIR/run/n1.pid")"
until_true 60 "the end of n1" is_gone n1
start_node n1
kill -CONT "$(cat pid1)"
sleep 70
expect "2 SUSPENDED $USED" "$(stopped) $(queued $FIRST '%T %M')"

touch finish
must scontrol resume $FIRST
await_state $FIRST COMPLETED
expect "finished / finished" "$(one_line <out)"
expect 3 "$(sacct -nP -j $FIRST -o elapsed,suspended | grep -c '^00:00:..|00:0[1-9]:..$')" "job and steps with these times: "
