#!/bin/bash
# Health checks and exporters find Slurm's process names and cgroups. With PrologFlags=Contain, the group of a job lasts
# as long as the job. A step sees only the IMEX channel of its job.
# docs/operating/site-programs.md
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined PrologFlags=Contain SwitchType=switch/nvidia_imex
confine ConstrainRAMSpace=yes CgroupJobIdPaths=yes

must salloc --no-shell --mem=200 -J kept
job=$(squeue -hn kept -o %i)
must srun --jobid "$job" sh -c 'ps -o comm=,args= -p $PPID; cat /proc/self/cgroup'
expect_match "slurmstepd +slurmstepd: \[$job\.0\] .*muster-noded stepd .*" "${OUT%%$'\n'*}"
if [ -d /sys/fs/cgroup/memory ]; then
  group=/slurm_n1/uid_0/job_$job task=step_0/task_0 limit=/sys/fs/cgroup/memory$group/memory.limit_in_bytes
else
  group=/system.slice/n1_slurmstepd.scope/job_$job task=step_0/user/task_0 limit=/sys/fs/cgroup$group/memory.max
fi
expect_part ":$group/$task" "$OUT"
await 20 '' find /sys/fs/cgroup -name step_0
expect $((200 << 20)) "$(<"$limit")" "between two steps"

# The driver of NVIDIA would add this line. The new /dev keeps the channels' folder away from the host.
{ cat /proc/devices && echo '234 nvidia-caps-imex-channels'; } >devices
mkdir dev && mount -t tmpfs tmpfs dev && cp -a /dev/{null,zero,urandom} dev && mount --bind devices /proc/devices && mount --move dev /dev
channels() { srun -Q --mem=50 "$@" sh -c 'stat -c "%n %t:%T %a" /dev/nvidia-caps-imex-channels/*'; }
expect "/dev/nvidia-caps-imex-channels/channel1 ea:1 666" "$(channels --jobid "$job")"
expect "/dev/nvidia-caps-imex-channels/channel2 ea:2 666" "$(channels)" "a second job"
expect "" "$(ls /dev/nvidia-caps-imex-channels)"
must scancel "$job"
await_no_cgroups
