#!/bin/bash
# scontrol -o show job is one line of KEY=VALUE that parsers take apart: comment with spaces and '=', paths, no line
# break within
# Source: github galaxyproject/galaxy#6194, codalab/codalab-worksheets#2484, NOAA-GSL/rocoto#14
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold --comment '** time_limit (60m) x=1 **' -J 'a b' -o "$WORK/o %j.txt" --wrap true)
out=$(scontrol -o show job "$id")
[ "$(wc -l <<<"$out")" = 1 ] || wrong "$(wc -l <<<"$out") lines"
[[ $out =~ ^JobId=$id\ JobName=a\ b\ UserId= ]] || wrong "begins: ${out:0:80}"
for k in JobState Reason Dependency Requeue Restarts BatchFlag ExitCode RunTime TimeLimit SubmitTime EligibleTime StartTime EndTime Partition NodeList NumNodes NumCPUs ReqTRES AllocTRES Command WorkDir StdErr StdIn StdOut; do
  grep -q " $k=" <<<"$out" || wrong "no $k"
done
grep -qF "StdOut=$WORK/o $id.txt" <<<"$out" || wrong "StdOut: $(grep -o 'StdOut=.*' <<<"$out")"
grep -qF 'Comment=** time_limit (60m) x=1 **' <<<"$out" || wrong "comment: $(grep -o 'Comment=.*' <<<"$out")"
