#!/bin/bash
# A requested reboot that has not begun can be taken back; without ASAP the node goes on taking jobs until it is free by
# itself.
# scontrol(1) reboot, cancel_reboot.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

st() { scontrol show node n4 | sed -n 's/^ *State=\([^ ]*\).*/\1/p'; }
j=$(new_job alice -w n4 --wrap 'sleep 60')
await_state "$j" RUNNING
scontrol reboot n4
expect "0 MIXED+REBOOT_REQUESTED" "$? $(st)"
expect "mix@" "$(sinfo -h -p debug -n n4 -o %t)"
scontrol cancel_reboot n4
expect "0 MIXED" "$? $(st)"
expect "slurm_update error: Invalid node state transition" "$(scontrol cancel_reboot n4 2>&1 | head -1)" "none to cancel"
