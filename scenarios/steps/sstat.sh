#!/bin/bash
# sstat shows what running steps have used, to their user. scontrol finds their processes on a node.
# sstat(1); scontrol(1) listpids, pidinfo, show slurmd.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

echo 'dd if=/dev/zero bs=$((1 + SLURM_PROCID * 40))M count=1 | sleep 1000' >task
submit alice -w 'n[1-2]' -N2 -t 60 --wrap "srun sh $WORK/task"
await 20 "$JOB.0|2|n?1-2?|n2|1|4???????" \
  as alice sstat -nP --noconvert -j $JOB -o jobid,ntasks,nodelist,maxrssnode,maxrsstask,maxrss
expect "JobID|NTasks| $JOB.batch|1| $JOB.0|2|" "$(sstat -ap -o jobid,ntasks $JOB | paste -sd' ')"
expect_part "JobID         AllocTRES  MaxVMSize  MaxVMSizeNode " "$(sstat $JOB)"
run as bob sstat -n -j $JOB
expect_match "0 .*StepId=$JOB.0: Invalid user id" "$RC$OUT $ERR"
expect "sstat: error: StepId=$JOB.7 not found running." "$(sstat -n -j $JOB.7 2>&1)"
expect "sstat: error: couldn't get steps for JobId=999" "$(sstat -n -j 999 2>&1)"

export SLURMD_NODENAME=n2
pid=$(scontrol listpids $JOB.0 | awk '$5 == 1 { print $1 }')
expect_part "$JOB.0|n2|$pid," "$(sstat -inP -j $JOB)"
expect_match "Slurm JobId=$JOB ends at .*Job remaining time is 3[0-9]{3} seconds" "$(as alice scontrol pidinfo "$pid")"
expect "Failed to locate job for requested pid" "$(as bob scontrol pidinfo "$pid" 2>&1)"
expect_match "Active Steps += $JOB.0.*msg time  = 2.*Slurmd PID += $(cat "$DIR/run/n2.pid").*" "$(scontrol show slurmd)"
expect_match "Active Steps += NONE.*" "$(as bob scontrol show slurmd)"

# Only samples know the virtual size.
must srun --acctg-freq=task=0 sh -c 'echo $SLURM_JOB_ID; sleep 1'
await 10 "COMPLETED|" sacct -nP -j "$OUT.0" -o state,maxvmsize
