#!/bin/bash
# Without -K the other tasks go on when one fails; with -K they are ended; -W N ends them N seconds after the first has
# ended.
# srun(1) --kill-on-bad-exit, --wait.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

t='if [ $SLURM_PROCID = 1 ]; then exit 3; fi; sleep 2; touch survived.$0'
srun -w n1 -n2 bash -c "$t" a 2>/dev/null
expect "3 yes" "$? $([ -e survived.a ] && echo yes)" "without"
SECONDS=0
srun -w n1 -K -n2 bash -c 'if [ $SLURM_PROCID = 1 ]; then exit 3; fi; sleep 60; touch survived.b' 2>err
rc=$?
expect "143 no" "$rc $([ -e survived.b ] && echo yes || echo no)" "-K"
[ $SECONDS -lt 20 ] || fail "an end at once" "$SECONDS s"
expect_part "srun: error: n1: task 1: Exited with exit code 3" "$(cat err)"
expect_part "srun: error: n1: task 0: Terminated" "$(cat err)"
SECONDS=0
srun -w n1 -W2 -n2 bash -c '[ $SLURM_PROCID = 1 ] || exec sleep 60' 2>err
rc=$?
expect_match "137|143" $rc "-W2"
[ $SECONDS -ge 2 ] && [ $SECONDS -lt 20 ] || fail "an end after 2 s" "$SECONDS s"
expect_part "srun: First task exited 2s ago" "$(cat err)"
