#!/bin/bash
# The utilization, the peak memory and the energy of a job are those that the job has measured itself.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
start_gpu_site
of_step() { sacct -nP --noconvert -j "$JOB.0" -o TRESUsageInTot | grep -oP "gres/$1=\K\d+"; }

# measure NAME OPTION...
measure() {
  local percent mib joules own_percent own_mib own_joules
  submit_gpu_job alice "srun python3 work.py --gib 2 ${*:2}"
  await_end "$JOB" 180
  expect COMPLETED "$(job_state "$JOB")" "$1 work: $(tail -n 1 "$JOB.out")"
  read -r own_percent own_mib own_joules < <(tail -n 1 "$JOB.out")
  percent=$(of_step gpuutil) mib=$(($(of_step gpumem) >> 20)) joules=$(sacct -nPX -j "$JOB" -o ConsumedEnergyRaw)
  figure "$1 work: $percent % for $own_percent, $mib MiB for $own_mib, $joules J for $own_joules"
  expect_near "$own_percent" "$percent" 10 "the utilization of $1 work"
  expect_near "$own_mib" "$mib" $((own_mib / 20)) "the peak memory of $1 work"
  # GPUs before Volta count no energy.
  [ "$own_joules" -eq 0 ] || expect_near "$own_joules" "$joules" $((own_joules / 20)) "the energy of $1 work"
}
measure steady --seconds 50
measure bursty --seconds 70 --pause 4
