#!/bin/bash
# A job whose working directory vanished runs in /tmp instead, and says so in its output
# Source: github siliconcompiler/siliconcompiler#888; Slurm FAQ
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

mkdir gone
id=$(cd gone && sbatch --parsable --hold -o "$WORK/out" --wrap 'pwd')
rmdir gone
scontrol release "$id"
eventually 30 is_over "$id" || wrong "still $(shown job "$id" JobState)"
[ "$(shown job "$id" JobState)" = COMPLETED ] || wrong "state $(shown job "$id" JobState): $(cat out)"
[ "$(tail -1 out)" = /tmp ] || wrong "ran in $(cat out)"
