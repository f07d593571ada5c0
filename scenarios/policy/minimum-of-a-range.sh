#!/bin/bash
# A job with a range of nodes starts with a size that meets MinTRES, and never with a smaller one.
# sacctmgr(1), MinTRESPerJob
. "$(dirname "$0")/../lib/scenario.sh"
start_site policy AccountingStorageEnforce=associations,limits,qos

must sacctmgr -i add qos wide MinTRES=node=3
must sacctmgr -i add account range qos=wide
must sacctmgr -i add user alice account=range
must scontrol update nodename='n[3-4]' state=drain reason=test
never=$(new_job alice -A range -q wide -N1-2 --wrap 'sleep 1000')
j=$(new_job alice -A range -q wide -N1-4 --wrap 'sleep 1000')
await_state "$(new_job root --wrap true)" COMPLETED
expect PENDING "$(squeue -h -j "$j" -o %T)" "with two free nodes"

must scontrol update nodename='n[3-4]' state=resume
await_state "$j" RUNNING
expect_match '[34]' "$(squeue -h -j "$j" -o %D)"
expect 'PENDING QOSMinNode' "$(squeue -h -j "$never" -o '%T %r')"
cancel "$j"

must sacctmgr -i modify qos wide set MinTRES=node=-1,cpu=4
expect 4 "$(as alice timeout 60 srun -Q -A range -q wide -N1-2 --ntasks-per-node=2 hostname | wc -l)" "tasks for each node"
must as alice timeout 60 srun -A range -q wide --gpus=1 --cpus-per-gpu=4 true
must sacctmgr -i modify qos wide set Flags=DenyOnLimit
must as alice timeout 60 srun -A range -q wide --gpus=1 --cpus-per-gpu=4 true
run as alice sbatch -A range -q wide --gpus=1 --cpus-per-gpu=2 --wrap true
expect_part QOSMinCpuNotSatisfied "$ERR"
