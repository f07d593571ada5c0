#!/bin/bash
# A job leaves a daemon behind that holds most of a GPU's memory. The next job has all of it at once.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
start_gpu_site
gib=$(($(ask_smi memory.total | sort -n | head -n 1) * 7 / 10 / 1024))
work="python3 work.py --gib $gib"

submit_gpu_job alice "setsid $work --seconds 600 --pause 600 >daemon.out 2>&1 & until grep -qs ready daemon.out; do sleep 0.2; done" --exclusive
first=$JOB
submit_gpu_job bob "nvidia-smi --query-gpu=memory.used --format=csv,noheader,nounits && $work --seconds 1" --exclusive
await_end "$JOB" 120
expect 'COMPLETED COMPLETED' "$(job_state "$first") $(job_state "$JOB")" "both jobs: $(tail -n 1 "$JOB.out")"
expect_near 0 "$(head -n 1 "$JOB.out")" 256 "the MiB in use when the next job starts"
figure "the daemon has held $gib GiB, and the next job finds $(head -n 1 "$JOB.out") MiB in use"
