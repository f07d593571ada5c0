#!/bin/bash
# For a past hour: allocated + down + idle + planned = reported; root has the sum of all users, and what sacct shows.
# sreport(1): cluster Utilization, AccountUtilizationByUser, user TopUsage
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
set_local_time 11 59 0
start_site qos

add_account pa
add_user alice,bob pa
submit alice -n4
submit bob -n1
hour=(start=11:00 end=12:00)
report() { sreport -t seconds -nP "$@" "${hour[@]}"; }
await 70 '*alice*bob*' report cluster AccountUtilizationByUser
end_step

expect 0 "$(report cluster utilization | awk -F'|' '{ print $2 + $3 + $4 + $5 + $6 - $7 }')" "time not reported"
used() { report cluster AccountUtilizationByUser | awk -F'|' -v key="$1" '$2 "/" $3 == key { print $5 }'; }
expect $(($(used pa/alice) + $(used pa/bob))) "$(used root/)" "usage of root"
recorded=$(sacct -a -X -D -T -nP -S 11:00 -E 12:00 -o cputimeraw | awk '{ sum += $1 } END { print sum }')
expect_near "$recorded" "$(used root/)" 5 "the CPU seconds of sacct"
expect "alice|pa|$(used pa/alice)" "$(report user top | head -1 | cut -d'|' -f2,4,5)" "top user"
