#!/bin/bash
# sacct MaxRSS of a step that used 300 MB says about 300 MB (seff and reports read it)
# Source: github fractal-analytics-platform/fractal-server#1681; seff; centre FAQs 'how much memory did my job use'
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --mem=1000 -o out --wrap 'srun bash -c "x=\$(head -c 300000000 /dev/zero | tr \"\\0\" a); sleep 35; echo \${#x}"')
eventually 55 is_over "$id" || wrong "did not end"
sleep 5
rss=$(sacct -n -P --noconvert -j "$id.0" -o MaxRSS)
case $rss in *K) rss=$((${rss%K} * 1024)) ;; *M) rss=$(awk "BEGIN{printf \"%d\", ${rss%M}*1048576}") ;; esac
[ "${rss%.*}" -gt 250000000 ] 2>/dev/null || wrong "MaxRSS '$rss' ($(sacct -n -P -j "$id" -o JobID,MaxRSS,AveRSS,TotalCPU | tr '\n' ' '))"
