#!/bin/bash
# Idle reserved time is charged to the users of the reservation in equal parts. Maintenance is planned down time.
# sreport(1): reservation Utilization, cluster Utilization
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
set_local_time 11 59 0
start_site qos

add_account pa
add_user alice,bob pa
add_reservation course start=now duration=10 nodes=n1 users=alice,bob
add_reservation repair start=now duration=10 nodes=n2 users=root flags=maint
submit alice -n2 --reservation=course
report() { sreport -t seconds -nP "$@" start=11:00 end=12:00; }
await 70 '*alice*bob*' report cluster AccountUtilizationByUser
end_step

IFS='|' read -r used idle < <(report reservation utilization names=course format=allocated,idle)
maintained=$(report reservation utilization names=repair format=idle)
[ "$used" -gt 0 ] || wrong "the job has used nothing of its reservation"
# A reservation may begin a second before the cluster first counts its time.
expect_near $((used + idle)) "$(report cluster utilization format=allocated)" 16 "allocated time"
expect_near "$maintained" "$(report cluster utilization format=planneddown)" 16 "planned down time"
bob=$(report user top users=bob format=used)
expect_near $((idle / 2)) "$bob" 8 "bob's part"
expect $((bob + used)) "$(report user top users=alice format=used)" "alice's part"
