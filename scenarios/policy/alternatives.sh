#!/bin/bash
# A job may name several node counts, several QOS, and licenses of which one is enough. It takes what it can have.
# sbatch(1): --nodes, --qos, --licenses
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos Licenses=matlab:1,ansys:1

add_qos high priority=10 maxjobspu=1
add_account physics qos=normal,high
add_user alice physics

submit alice -w n1 --exclusive -q normal,high -L 'matlab|ansys'
FIRST=$JOB
await 15 'RUNNING high matlab|ansys' queued "$JOB" '%T %q %W'
submit alice -H -N 1,2,4 --exclusive -q normal,high -L 'matlab|ansys'
expect '1-2,4 normal,high' "$(shown job "$JOB" NumNodes) $(shown job "$JOB" QOS)"
must scontrol release "$JOB"
await 30 'RUNNING 2 normal' queued "$JOB" '%T %D %q'
expect 'matlab ansys' "$(shown job "$FIRST" LicensesAlloc) $(shown job "$JOB" LicensesAlloc)"
expect 'normal|normal,high' "$(sacct -nPX -j "$JOB" -o qos,qosreq)"
expect_refusal alice 'Invalid qos specification' -q normal,none

run scontrol show assoc_mgr flags=qos qos=high
expect_part 'MaxJobsPU=1(1)' "$OUT"
expect_part 'GrpTRES=cpu=N(8),' "$OUT"
run scontrol -o show assoc_mgr flags=assoc users=alice accounts=physics
expect_match '.*UserName=alice\([0-9]+\) .* Lineage=/physics/0-alice/ DefAssoc=Yes GrpJobs=N\(2\) .*' "$OUT"
