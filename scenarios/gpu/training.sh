#!/bin/bash
# A training run survives a crash, a hang and a killed leader, and ends with the loss of a run without faults.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
start_gpu_site
final_loss() { sed -n 's/^final loss //p' "$JOB.out"; }

submit_gpu_job alice 'srun python3 train.py calm.pt'
await_end "$JOB" 120
expected=$(final_loss)
[ -n "$expected" ] || fail "a loss" "$(tail -n 3 "$JOB.out")"

submit_gpu_job alice 'srun python3 train.py troubled.pt --faults' --auto-resume --hang-timeout=0:30
await 120 '*saved step*' cat "$JOB.out"
find_leader
kill -9 "$(<"$DIR/run/$LEADER.pid")"
await 240 '*final loss*' cat "$JOB.out"
await_end "$JOB"
expect 'crash in run 0 / hang in run 1' "$(grep ' in run [0-9]$' "$JOB.out" | one_line)"
expect "COMPLETED $expected" "$(job_state "$JOB") $(final_loss)" "the run with faults"
figure "both runs end with the loss $expected"
