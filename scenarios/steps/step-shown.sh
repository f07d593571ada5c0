#!/bin/bash
# A running step is shown by squeue -s and scontrol show step, with its tasks, nodes and layout; batch has a step of its
# own.
# scontrol(1) show step; squeue(1) --steps.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice -N2 -n3 -w 'n[1-2]' --wrap 'srun -J stepname -m cyclic sleep 60')
eventually 20 eval 'squeue -h -s -j '"$j"' -o %i | grep -qx '"$j.0"
expect "$j.0 stepname debug alice n[1-2]" "$(squeue -h -s -j "$j" -o '%i %j %P %u %N' | grep "$j.0")" "squeue -s"
s=$(scontrol show step "$j.0" | tr -s ' \n' '  ')
for x in "StepId=$j.0 UserId=$(id -u alice)" "State=RUNNING Partition=debug NodeList=n[1-2]" "Nodes=2 CPUs=3 Tasks=3 Name=stepname" "TRES=cpu=3,mem=300M,node=2" "Dist=Cyclic"; do expect_part "$x" "$s"; done
expect_part "StepId=$j.batch" "$(scontrol show step "$j")" "the batch step"

steps_with() { squeue -h -s -o %i "$@" | xargs; }
add_partition other 'Nodes=n[1-2]' State=UP
expect "$j.0" "$(steps_with -w n2)" "the steps on n2"
expect "" "$(steps_with -w n3)" "the steps on n3"
expect "$j.0 $j.batch" "$(steps_with -p debug)" "the steps in debug"
expect "" "$(steps_with -p other)" "the steps in another partition"
