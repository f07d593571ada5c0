#!/bin/bash
# A task that runs out of memory ends its step on all nodes. slurm.conf(5) OOMKillStep.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory
start_site confined TaskPluginParam=OOMKillStep 'NodeName=n2 NodeAddr=127.0.0.1 Port=7002 RealMemory=1000' 'PartitionName=two Nodes=ALL'
confine ConstrainRAMSpace=yes ConstrainSwapSpace=yes

# shellcheck disable=SC2016 # the task expands it
run timeout 60 srun -p two -N2 --mem=50 sh -c '[ $SLURM_PROCID = 0 ] && exec sleep 1000; exec dd if=/dev/zero of=/dev/null bs=200M count=1'
expect_match "1 .*Out Of Memory.*" "$RC $ERR" "the task on the other node is ended"
states() { sacct -nP -j 1 -o state | xargs; }
await 20 "OUT_OF_MEMORY OUT_OF_MEMORY" states

must sbatch -W -o on --wrap 'srun printenv SLURM_OOM_KILL_STEP'
must sbatch -W -o off --oom-kill-step=0 --wrap 'srun printenv SLURM_OOM_KILL_STEP'
expect "1 0" "$(cat on) $(cat off)" "a job can turn it off"
