#!/bin/bash
# --export=ALL,A=1,B=..: the whole environment and the two; --export=NAME,A=1: only these; a quoted value keeps its
# comma
# Source: github ROCm/spur#794, OSC/ood_core#109, ExaWorks/psij-python#445
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

export MINE=kept OTHER=dropped
p='echo "$MINE,$OTHER,$MASTER_PORT,$LIST"'
a=$(new_job root -o a --export=ALL,MASTER_PORT=29999,LIST=x --wrap "$p")
b=$(new_job root -o b --export=MINE,MASTER_PORT=29999 --wrap "$p")
c=$(new_job root -o c --export="ALL,LIST='x,y'" --wrap "$p")
for i in $a $b $c; do eventually 40 is_over "$i" || wrong "$i did not end"; done
[ "$(cat a)" = "kept,dropped,29999,x" ] || wrong "ALL,..: $(cat a)"
[ "$(cat b)" = "kept,,29999," ] || wrong "a list: $(cat b)"
[[ $(cat c) =~ ^kept,dropped,,\'?x,y\'?$ ]] || wrong "quoted: $(cat c)"
