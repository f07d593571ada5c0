#!/bin/bash
# The feed's receiver is away while jobs end, leave the memory, and all controllers restart. It then gets each record.
# slurm.conf(5): JobCompLoc, MinJobAge
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
start_site plain JobCompType=jobcomp/filetxt JobCompLoc=/run/scenario/feed/jobs MinJobAge=2
# No controller can make a folder of this name.
rm -rf "$DIR/feed" && touch "$DIR/feed"

submit alice -a 1-60 --wrap true
await 60 '' squeue -h -t all -o %i
kill_daemons "${CONTROLLERS[@]}"
start_again "${CONTROLLERS[@]}"
must srun true

rm "$DIR/feed" && mkdir "$DIR/feed"
records() { cut -d" " -f1 "$DIR/feed/jobs" | sort -u | wc -l; }
await 60 61 records
