#!/bin/bash
# DefaultQOS of an association names the QOS of jobs that ask for none, and must be among those it may use.
# sacctmgr(1): DefaultQOS
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos

add_qos pq1
add_qos pq2
add_account pa
add_user alice pa
submit alice --hold
expect normal "$(shown job $JOB QOS)" "QOS without a default"
manage modify user alice set qos=normal,pq1
manage modify user alice set defaultqos=pq1
expect 'alice|normal,pq1|pq1' "$(sacctmgr -nP list assoc user=alice format=user,qos,defaultqos)"
submit alice --hold
expect pq1 "$(shown job $JOB QOS)" "default QOS"
run sacctmgr -i modify user alice set defaultqos=pq2
expect 1 "$RC" "the exit code of a refusal"
expect_part "These associations don't have access to their default qos.
 Please give them access before they the default can be set to this." "$OUT$ERR"
expect 'alice|normal,pq1|pq1' "$(sacctmgr -nP list assoc user=alice format=user,qos,defaultqos)"
manage modify user alice set defaultqos=-1
submit alice --hold
expect normal "$(shown job $JOB QOS)" "QOS after defaultqos=-1"
