#!/bin/bash
# fence_redfish switches a node off and on again.
# docs/operating/failed-nodes.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$SCENARIOS/lib/fencing.sh"
parameters='ip=bmc-%n username=admin ssl_insecure=1 systems_uri=/redfish/v1/Systems/%n'
start_writer 2 "NodeName=n[1-2] Agent=fence_redfish Parameters=\"$parameters\" PasswordFile=$DIR/etc/bmc.key \
Action=reboot"
start_redfish

old_boot=$(boot_id n1)
must cut_network n1
await_second_attempt 60
expect 0 "$(interleaved_lines)" "interleaved lines"
expect_match '.*a node was fenced.*fence_redfish: off.*' "$(leaders_log)"
mend_network n1
await 40 idle sinfo -h -n n1 -o %T
[ "$(boot_id n1)" != "$old_boot" ] || fail "a new boot id" "the old one"
