#!/bin/bash
# sprio prints one line a pending job, -l adds user and nice, -w the weights, -n the factors, -u and -j choose.
# sprio(1)
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_account pa grpjobs=0
add_user alice pa
add_user bob pa
add_qos q1 priority=100
manage modify user alice set qos+=q1
expect '          JOBID PARTITION   PRIORITY       SITE        AGE      ASSOC  FAIRSHARE    JOBSIZE  PARTITION        QOS                 TRES
        Weights                               1      86400       1000     100000       3200       4000       5000 CPU=3200,Mem=3200,GR' "$(sprio -w)"
submit alice -q q1 --nice=7
A=$JOB
submit bob
B=$JOB
await 10 '[1-9]*' priority $B
expect '          JOBID PARTITION     USER  ACCOUNT   PRIORITY       SITE        AGE      ASSOC  FAIRSHARE    JOBSIZE  PARTITION    QOSNAME        QOS        NICE                 TRES' "$(sprio -l | head -1)"
expect "$A main alice 450 1000 q1 5000 7 cpu=100,mem=10" "$(sprio -hl -j $A | awk '{print $1, $2, $3, $10, $11, $12, $13, $14, $15}')"
expect "0.1406250 0.2500000 1.0000000 cpu=0.03,mem=0.00" "$(priority $A '%j %p %q %t')"
expect "$B" "$(sprio -h -u bob -o %i | tr -d ' ')"
expect "$A $B" "$(echo $(sprio -h -o %i))"
submit alice --hold
expect JOBID "$(sprio -j $JOB -o %i 2>&1 | xargs)" "a held job, while others wait"
