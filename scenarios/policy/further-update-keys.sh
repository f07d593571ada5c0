#!/bin/bash
# The rarer keys of `scontrol update` for jobs and reservations have the answers of Slurm 26.05.
# scontrol(1) "SPECIFICATIONS FOR UPDATE COMMAND".
. "$(dirname "$0")/../lib/scenario.sh"
start_site sweep AllowSpecResourcesUsage=yes PreemptType=preempt/qos PreemptMode=REQUEUE
add_account pa
add_user alice,bob pa

# changes FIELD VALUE WORD...: the job shows this value after the update.
changes() {
  must scontrol update jobid="$JOB" "${@:3}"
  expect "$2" "$(shown job "$JOB" "$1")" "${*:3}"
}
refused() { expect "$1" "$(scontrol update jobid="$JOB" "${@:2}" 2>&1)" "${*:2}"; }

# Jobs.
submit alice -H -n4
changes CoreSpec 2 corespec=2
changes ThreadSpec 1 threadspec=1
changes CoreSpec '*' corespec=-1
changes Nice 100 userid=alice nice
changes NumCPUs 6 numcpus=6
refused "Invalid user id for job $JOB" userid=bob nice=5
refused "scontrol: error: Invalid CoreSpec value: x" corespec=x
refused "Unspecified error for job $JOB" clusters=other
refused "Requested operation not supported on this system for job $JOB" burstbuffer=x
must scontrol release "$JOB"
await_state "$JOB" RUNNING
expect "6 4" "$(shown job "$JOB" NumCPUs) $(shown job "$JOB" NumTasks)" "CPUs and tasks"
changes Licenses matlab:4 licenses=matlab:4
holder=$JOB
submit bob -L matlab
await_reason "$JOB" Licenses
must scontrol update jobid="$holder" licenses=
await_state "$JOB" RUNNING

# Reservations.
reserve() { must scontrol create reservation="$1" flags=overlap,ignore_jobs "${@:2}"; }
reserve endless users=alice start=now duration=0 nodes='n[2-4]' nodecnt=2 maxstartdelay=5
expect_part "MaxStartDelay is only stored and shown" "$ERR"
expect "n[2-4] 00:05:00" "$(shown reservation endless Nodes) $(shown reservation endless MaxStartDelay)"
reserve begun users=alice start="$(date -d -2hours +%FT%T)" duration=180 flags=daily,force_start nodecnt=2 features='slow*1'
expect "n[1,4] ACTIVE" "$(shown reservation begun Nodes) $(shown reservation begun State)"
reserve team groups="$(id -gn bob)" start=now duration=10 nodes=n1
expect "$(sacctmgr -nP list assoc user=bob format=id)" \
  "$(sreport -nP reservation utilization names=team start=today end=tomorrow format=associations)" "holders"
