#!/bin/bash
# srun </dev/null or --input=none inside 'while read' leaves the loop its lines
# Source: Stack Overflow and centre FAQs: a while-read loop with srun runs once
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

printf '1\n2\n3\n' >lines
id=$(new_job root -o out --wrap "while read -r n; do srun --input=none echo line \$n; done <$WORK/lines; while read -r n; do srun echo again \$n </dev/null; done <$WORK/lines")
eventually 50 is_over "$id" || wrong "did not end"
[ "$(grep -c line out) $(grep -c again out)" = "3 3" ] || wrong "$(cat out)"
[ "$(printf 'a\nb\n' | srun -n2 cat | sort | tr '\n' ' ')" = "a a b b " ] || wrong "input is not given to every task"
