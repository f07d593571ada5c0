#!/bin/bash
# The priority is the sum of the weighted factors and the site factor, minus the nice value, and at least 1.
# sprio(1), scontrol(1): Nice, SiteFactor
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos PriorityWeightAge=0 PriorityWeightFairshare=0

add_qos q1 priority=50
add_qos q2 priority=100
add_account pa grpjobs=0
add_user alice pa qos=q1,q2 priority=5
add_user bob pa priority=10
submit alice -q q2 -p high -N2 -n8 --gres=gpu:1
expect "500 1200 4000 5000 cpu=800,mem=80,gres/gpu=200" "$(priority $JOB '%B %J %P %Q %T')"
submit alice -q q1 --nice=60
expect "4500 60 450 1000 2500 cpu=100,mem=10" "$(priority $JOB '%Y %N %J %P %Q %T')"
must scontrol update job $JOB sitefactor=-70
expect "4430 -70 4430" "$(priority $JOB '%Y %S') $(queued $JOB %Q)"
run as alice scontrol update job $JOB sitefactor=5
expect "1 Access/permission denied for job $JOB" "$RC $ERR"
must as alice scontrol update job $JOB nice=1000000 resetaccruetime
expect 1 "$(priority $JOB)"
run batch alice -q q1 --nice=-5
expect_part "Invalid --nice value" "$ERR"
