#!/bin/bash
# Unknown entities, options and values are refused with exit 1 and change nothing; the root account can not be removed.
# sacctmgr(1): COMMANDS, ENTITIES
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa
add_qos pq1
run sacctmgr -i modify account pa set bogus=5
expect " Unknown option: bogus=5
 Use keyword 'where' to modify condition" "$ERR"
expect 1 $RC "exit code"
run sacctmgr bogus
expect "1:invalid keyword: bogus" "$RC:$ERR"
run sacctmgr list bogus
expect 1 $RC "exit code"
expect_part "No valid entity in list command" "$ERR"
run sacctmgr -i modify user nobodyx set fairshare=4
expect "1: Modified user associations...
  Nothing modified" "$RC:$OUT"
run sacctmgr -i modify qos pq1 set grptres=bogus=3
expect 1 $RC "exit code"
expect_part "no TRES known by type bogus" "$ERR"
run sacctmgr -i modify qos pq1 set maxjobspu=abc
expect 1 $RC "exit code"
expect_part "Invalid value for MaxJobsPU (abc)" "$ERR"
run sacctmgr -i delete account root
expect 1 $RC "exit code"
expect_part "You are not allowed to remove the root account." "$OUT$ERR"
