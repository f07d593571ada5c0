#!/bin/bash
# salloc COMMAND exits with its code, srun inside uses the allocation, and the allocation is given back
# Source: github ROCm/spur#580, chapel-lang/chapel#1945
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

salloc -Q -N2 -n2 sh -c 'srun sh -c "echo \$SLURMD_NODENAME" | sort -u | wc -l; echo $SLURM_JOB_ID; exit 5' >out 2>err
rc=$?
[ $rc = 5 ] || wrong "exit $rc: $(cat err)"
[ "$(head -1 out)" = 2 ] || wrong "$(cat out err)"
id=$(tail -1 out)
eventually 10 is_over "$id" || wrong "still $(shown job "$id" JobState)"
salloc --no-shell -n1 >out 2>err || wrong "--no-shell: exit $?, $(cat err)"
id=$(grep -oE 'job allocation [0-9]+' err | grep -oE '[0-9]+' | tail -1)
[ "$(srun --jobid="$id" sh -c 'echo $SLURM_JOB_ID')" = "$id" ] || wrong "srun --jobid in it"
scancel "$id"
eventually 10 is_over "$id" || wrong "not given back"

# A command that crashes is a failure, and one that the user kills is not (salloc(1), "Return value").
for signal_and_code in SEGV:1 TERM:1 KILL:0; do
  run salloc -Q sh -c "kill -${signal_and_code%:*} \$\$"
  expect "${signal_and_code#*:}" "$RC" "salloc after SIG${signal_and_code%:*}"
done
