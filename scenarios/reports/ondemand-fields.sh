#!/bin/bash
# Open OnDemand parses squeue -o with unit and record separators: every field is there, also after %b, and nothing is
# cut
# Source: github OSC/ood_core#99, #105, #138, #141
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

id=$(new_job root --hold -J a-rather-long-job-name-that-must-not-be-cut -o /dev/null --wrap true)
u=$'\x1f' r=$'\x1e'
f="$r%a$u%A$u%B$u%c$u%C$u%d$u%D$u%e$u%E$u%f$u%F$u%g$u%G$u%h$u%H$u%i$u%I$u%j$u%J$u%k$u%K$u%l$u%L$u%m$u%M$u%n$u%N$u%o$u%O$u%q$u%P$u%Q$u%r$u%S$u%t$u%T$u%u$u%U$u%v$u%V$u%w$u%W$u%x$u%X$u%y$u%Y$u%z$u%Z$u%b"
out=$(squeue --all --states=all --noconvert -h -j "$id" -o "$f") || wrong "exit $?"
want=$(tr -cd "$u" <<<"$f" | wc -c) got=$(tr -cd "$u" <<<"$out" | wc -c)
[ "$want" = "$got" ] || wrong "$got separators, not $want: $(tr "$u" '|' <<<"$out")"
grep -q 'a-rather-long-job-name-that-must-not-be-cut' <<<"$out" || wrong "the name was cut"
grep -q '?' <<<"$out" && wrong "a field is unknown: $(tr "$u" '|' <<<"$out")"
exit 0
