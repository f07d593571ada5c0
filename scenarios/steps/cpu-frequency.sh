#!/bin/bash
# --cpu-freq sets frequency and governor while a step runs. A request that cannot be met is told, and the step runs.
# srun(1) --cpu-freq. The files of the kernel's cpufreq are made up.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

P=$WORK/policy
now="cd $P; echo \$(grep -h . scaling_{governor,min_freq,max_freq,setspeed})"
mkdir "$P"
for pair in governor=ondemand min_freq=1000 max_freq=4000 setspeed=0 'available_frequencies=4000 3000 2000 1000' \
  'available_governors=ondemand performance powersave userspace'; do
  echo "${pair#*=}" >"$P/scaling_${pair%=*}"
done
for cpu in /sys/devices/system/cpu/cpu[0-9]*; do
  mount -t tmpfs cpu "$cpu" && ln -s "$P" "$cpu/cpufreq"
done
before=$(bash -c "$now")

expect "userspace 1000 4000 3000" "$(as alice srun -Q --cpu-freq=highm1 bash -c "$now")"
expect "performance 2000 3000 0" "$(as alice srun -Q -c8 --cpu-freq=2500-3000:performance bash -c "$now")"
expect "$before" "$(bash -c "$now")" "after the steps"
must as alice srun -Q --cpu-freq=powersave bash -c "$now"
expect_match "$before .*has no effect: governor PowerSave is not in CpuFreqGovernors" "$OUT $ERR"

echo performance powersave >"$P/scaling_available_governors"
must as alice sbatch -W -o out --cpu-freq=low --wrap "srun bash -c '$now'; echo \$SLURM_CPU_FREQ_REQ"
expect "ondemand 1000 1000 0 Low" "$(xargs <out)" "a driver without the governor userspace"
expect Low "$(shown job "${OUT##* }" CPU_max_freq)"
run srun --cpu-freq=fast true
expect_part '255 srun: error: unrecognized --cpu-freq argument "fast"' "$RC $ERR"

# CpuFreqDef holds for steps. A batch script gets it only with its word in LaunchParameters.
governors() {
  local show="grep . $P/scaling_governor"
  must scontrol reconfigure
  must sbatch -W -o governors --wrap "$show; srun $show; srun --cpu-freq=performance $show; $show"
  expect "$1" "$(xargs <governors)" "the script, two steps, and the script again"
  expect "$before" "$(bash -c "$now")" "after the job"
}
echo CpuFreqDef=PowerSave >>"$SLURM_CONF"
governors "ondemand powersave performance ondemand"
echo LaunchParameters=batch_step_set_cpu_freq,interactive_step_set_cpu_freq >>"$SLURM_CONF"
governors "powersave powersave performance powersave"
expect powersave "$(salloc -Q srun --interactive cat "$P/scaling_governor")" "an interactive step"
