#!/bin/bash
# The site's defaults for binding and confinement. slurm.conf(5) CpuBind, TaskPluginParam, JobAcctGatherParams, PrologFlags.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined

# CpuBind: the step comes first, then the node, then the partition.
masks() { srun -Q -n2 "$@" printenv SLURM_CPU_BIND_LIST | sort -u; }
expect 0x1,0x2 "$(masks)" "without CpuBind"
sed -i 's/^PartitionName=debug/& CpuBind=socket/' "$DIR"/etc/*.conf
must scontrol reconfigure
expect_part "Default=YES CpuBind=sockets  QoS" "$(scontrol show partition)"
expect "0x3,0x3 0x1,0x2" "$(masks) $(masks --cpu-bind=cores)" "the partition, and the step"
must scontrol update NodeName=n1 CpuBind=core
expect "cores 0x1,0x2" "$(shown node n1 CpuBind) $(masks)" "the node"
must scontrol reconfigure
must scontrol update PartitionName=debug CpuBind=off
expect "" "$({ scontrol show node; scontrol show partition; } | grep CpuBind)" "after reconfigure and off"
run scontrol update NodeName=n1 CpuBind=board
expect "1 scontrol: error: Invalid input CpuBind=board" "$RC $ERR"

# no_file_cache. The task waits for a sample, because without one the kernel's peak is all that is known.
truncate -s 150M mapped
has_large_peak() {
  local job
  job=$(srun -Q --mem=300 python3 -Sc 'import mmap, os, time
mmap.mmap(os.open("mapped", os.O_RDONLY), 0, prot=mmap.PROT_READ)[::4096]
time.sleep(2)
print(os.environ["SLURM_JOB_ID"])')
  await_state "$job" COMPLETED
  sacct -nP -j "$job.0" -o maxrss --noconvert | awk '{ print ($1 > 150000000 ? "yes" : "no") }'
}
expect yes "$(has_large_peak)" "a mapped file counts"
echo JobAcctGatherParams=no_file_cache >>"$SLURM_CONF"
must scontrol reconfigure
expect no "$(has_large_peak)" "a mapped file with no_file_cache"

# RunInJob.
confine ConstrainDevices=yes
cat >hook <<HOOK
#!/bin/sh
echo \$SLURM_SCRIPT_CONTEXT \$(grep -om1 -e step_extern -e epilog /proc/self/cgroup) \$(true <$DIR/dev/gpu1 && echo gpu1) >>$WORK/hooks
HOOK
chmod +x hook
printf '%s\n' "Prolog=$WORK/hook" "Epilog=$WORK/hook" >>"$SLURM_CONF"
expect_hooks() {
  must scontrol reconfigure
  : >hooks
  must srun --gres=gpu:1 true
  await 20 "$1" xargs -a hooks
}
expect_hooks "prolog_slurmd gpu1 epilog_slurmd gpu1"
echo PrologFlags=RunInJob >>"$SLURM_CONF"
expect_hooks "prolog_slurmd step_extern epilog_slurmd epilog gpu1"
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes
echo 'dd if=/dev/zero of=/dev/null bs=60M count=1' >>hook
run srun --mem=1 true
expect "1 " "$RC $(sinfo -hR)" "a job that is too small for the prolog drains no node"
await_no_cgroups

# SlurmdOffSpec.
# shellcheck disable=SC2016 # the task expands it
cpus_of_supervisor() { srun -Q sh -c 'taskset -c "$(taskset -cp $PPID | sed "s/.* //")" nproc'; }
sed -i 's/^NodeName=n1/& CoreSpecCount=1/' "$DIR"/etc/*.conf
echo TaskPluginParam=SlurmdOffSpec >>"$SLURM_CONF"
must scontrol reconfigure
await 30 1 cpus_of_supervisor
sed -i /=SlurmdOffSpec/d "$SLURM_CONF"
must scontrol reconfigure
await 30 "$(nproc)" cpus_of_supervisor
