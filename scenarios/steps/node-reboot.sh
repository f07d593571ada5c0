#!/bin/bash
# scontrol reboot ASAP drains the node, runs RebootProgram as root on it once it is free, and keeps it down until it is
# back.
# scontrol(1) reboot; slurm.conf(5) RebootProgram.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

rm -f "$RECORDS"/reboot.*
st() { scontrol show node n4 | sed -n 's/^ *State=\([^ ]*\).*/\1/p'; }
j=$(new_job alice -w n4 --wrap 'until [ -e '"$WORK"'/go ]; do sleep 0.2; done')
await_state "$j" RUNNING
scontrol reboot ASAP nextstate=RESUME reason=kernel n4
expect 0 $?
expect "MIXED+DRAIN+REBOOT_REQUESTED" "$(st)"
expect "" "$(cd "$RECORDS" && ls reboot.* 2>/dev/null)" "not while a job runs"
touch go
await_end "$j"
eventually 25 eval 'ls "$RECORDS"/reboot.*' || fail "RebootProgram to run" "$(st)"
expect "root" "$(cat "$RECORDS"/reboot.* | sed 's/ *$//')" "who ran it"
expect_match "DOWN.*\+REBOOT_ISSUED.*" "$(st)"
expect "kernel : reboot issued" "$(sinfo -h -p debug -n n4 -o %E)"
