#!/bin/bash
# Each task is measured with its child processes, and sacct names the task and the node with the highest amount.
# sacct(1): MaxDiskWrite, AveDiskWrite, MaxRSS, MaxVMSize; slurm.conf(5): JobAcctGatherFrequency
. "$(dirname "$0")/../lib/scenario.sh"
start_site qos JobAcctGatherFrequency=task=1

# Two processes hold 10, 20 or 30 MiB each at the same time, until the pipe is read. Only a sample sees their sum.
hold='dd if=/dev/zero bs=$((SLURM_PROCID + 1))0M count=1 status=none | { sleep 4; wc -c; }'
must srun -N2 -n3 --mem=500 sh -c "$hold & $hold; wait"
step() { sacct -nP -j 1.0 "$@"; }
await 15 'COMPLETED|n?1-2?|2' step -o state,nodelist,nnodes
expect '60.00M|40.00M|n2|2' "$(step -o maxdiskwrite,avediskwrite,maxdiskwritenode,maxdiskwritetask)"
expect 'n2|2|2' "$(step -o maxrssnode,maxrsstask,maxvmsizetask)"
expect_near 75 "$(step --units=M -o maxrss | tr -d M)" 15 "MaxRSS in MiB"
