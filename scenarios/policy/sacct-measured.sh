#!/bin/bash
# Each task is measured with its child processes, and sacct names the task and the node with the highest amount.
# sacct(1): MaxDiskWrite, AveDiskWrite, MaxRSS, MaxVMSize; slurm.conf(5): JobAcctGatherFrequency
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos JobAcctGatherFrequency=task=1

# Two processes hold 10, 20 or 30 MiB each at the same time, until the pipe is read. Only a sample sees their sum.
# shellcheck disable=SC2016 # the task expands it
hold='dd if=/dev/zero bs=$((SLURM_PROCID + 1))0M count=1 status=none | { head -c 1 >>held; flock -s gate true; wc -c; }'
exec {gate}>gate
flock "$gate"
srun -N2 -n3 --mem=500 sh -c "echo \$PPID >supervisor.\$SLURM_PROCID; $hold & $hold; wait" >output 2>&1 &
srun=$!
await 30 6 stat -c %s held

# sstat would take a sample itself. A periodic one shows as reads of the supervisor. The first may have begun too early,
# and the third shows that the second is complete.
reads() { grep syscr "/proc/$(<supervisor.2)/io"; }
for _ in 1 2 3; do
  before=$(reads) || wrong "the supervisor is gone"
  sleep 1
  await 15 "!($before)" reads
done
flock -u "$gate"
wait "$srun" || wrong "srun has failed: $(<output)"
end_step
step() { sacct -nP -j 1.0 "$@"; }
await 15 'COMPLETED|n?1-2?|2' step -o state,nodelist,nnodes
expect '60.00M|40.00M|n2|2' "$(step -o maxdiskwrite,avediskwrite,maxdiskwritenode,maxdiskwritetask)"
expect 'n2|2|2' "$(step -o maxrssnode,maxrsstask,maxvmsizetask)"
expect_near 75 "$(step --units=M -o maxrss | tr -d M)" 15 "MaxRSS in MiB"
