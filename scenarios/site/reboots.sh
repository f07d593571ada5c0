#!/bin/bash
# scontrol reboot waits for the job of n2. Meanwhile the kernel of n1 panics, and its job runs again after the boot.
. "$(dirname "$0")/lib/test.sh"
configure RebootProgram=/usr/sbin/reboot ResumeTimeout=900
boot1=$(boot_id n1)
boot2=$(boot_id n2)

start_ticker n2 -w n2
must_on mgmt1 'scontrol reboot ASAP nextstate=RESUME n2'
finish_ticker 1 n2

start_ticker n1 -w n1
guest n1 'sync; echo c >/proc/sysrq-trigger' 2>/dev/null
await_boot n1 "$boot1"
finish_ticker 2 n1
[[ $(why) != *' 0 s to notice'* ]] || fail "the time of the boot as the time to notice" "$(why)"

await_boot n2 "$boot2"
await_node n2 idle
