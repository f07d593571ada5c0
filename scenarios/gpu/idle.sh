#!/bin/bash
# The rule for idle GPUs spares a job that works for one second in five, and ends one that only holds memory.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
start_gpu_site
sed -i 's/^SlurmctldParameters=.*/&,muster_idle_gpu_warn=20,muster_idle_gpu_end=5/' "$DIR/etc/real-gpu.conf"
must scontrol reconfigure

submit_gpu_job alice 'python3 work.py --seconds 65 --pause 4'
await_end "$JOB" 120
expect "COMPLETED 0" "$(job_state "$JOB") $(grep -c 'no load' "$JOB.out")" "the bursty job, and its warnings"
submit_gpu_job alice 'python3 work.py --seconds 600 --pause 600'
await_end "$JOB" 120
expect_part 'cancelled by a rule of this site, because its GPUs had no load' "$(muster why "$JOB")"
figure "the idle job has ended after $(sacct -nPX -j "$JOB" -o ElapsedRaw) s"
