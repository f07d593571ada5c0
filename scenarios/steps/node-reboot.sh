#!/bin/bash
# scontrol reboot ASAP drains the node, runs RebootProgram as root on it once it is free, and keeps it down until it is
# back.
# scontrol(1) reboot; slurm.conf(5) RebootProgram, shutdown_on_reboot.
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

# With shutdown_on_reboot, the daemon ends after the program. That of n4 has rebooted without the word.
sed -i 's/^SlurmdParameters=.*/&,shutdown_on_reboot/' "$SLURM_CONF"
must scontrol reconfigure
must scontrol reboot n3
eventually 25 is_gone n3 || fail "the end of n3" "$(tail -n 3 "$DIR/log/n3.out")"
expect 2 "$(cat "$RECORDS"/reboot.* | wc -l)" "the runs of RebootProgram"
! is_gone n4 || wrong "n4 has ended"
