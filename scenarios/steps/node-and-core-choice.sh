#!/bin/bash
# Options and keys that choose nodes and cores: --batch, functions in host lists, specialised and restricted cores.
# sbatch(1) --batch, --core-spec, --thread-spec; slurm.conf(5) MaxCPUsPerSocket, RestrictedCoresPerGPU, TopologyParam.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps
sed -i -e '/^NodeName=n3 /s/$/ RestrictedCoresPerGPU=1/' -e '/^NodeName=n4 /s/$/ CoreSpecCount=2/' "$DIR/etc/steps.conf"
echo 'PartitionName=amd Nodes=feature{amd}' >>"$SLURM_CONF"
echo 'PartitionName=sockets Nodes=n2 SelectTypeParameters=CR_Socket_Memory' >>"$SLURM_CONF"
echo '- {topology: t, tree: {switches: [{switch: s1, nodes: "n[1,3]"}, {switch: s2, nodes: "n[2,4]"}]}}' >"$DIR/etc/topology.yaml"
printf '%s\n' AllowSpecResourcesUsage=yes TopologyParam=TopoOptional >>"$SLURM_CONF"
must scontrol reconfigure

# The script runs on the third node. The job's nodes have no common switch, which TopoOptional allows.
run sbatch --batch=slow --wrap true
expect_match "1 .*not a subset of --constraint" "$RC $ERR" "--batch without a constraint"
must sbatch --parsable -N3 -C 'fast|slow' --batch=slow -o "$DIR/batch.out" --wrap 'srun true && printenv SLURMD_NODENAME SLURM_JOB_NODELIST'
job=$OUT
await_state "$job" COMPLETED
expect "n3 / n[1-3]" "$(one_line <"$DIR/batch.out")" "the node of the script"
expect_part "BatchFeatures=slow BatchHost=n3" "$(scontrol show job "$job")"

# Functions in host lists.
expect "n[3-4]" "$(shown partition amd Nodes)" "a function in slurm.conf"
expect "n[1-2,4]" "$(scontrol show hostlist 'switch{s2},n1')" "a function beside a name"
expect "n1 / n2" "$(srun -Q -w 'feature{fast}' printenv SLURMD_NODENAME | sort | one_line)" "--nodelist"
must scontrol update PartitionName=amd 'Nodes=switchwith{n1}'
expect "n[1,3]" "$(shown partition amd Nodes)" "a function in an update"
run scontrol update 'NodeName=feature{none}' State=DRAIN Reason=test
expect_match "1 .*Invalid node name.*" "$RC $ERR" "a function without nodes"

# Cores.
cpus() { srun -Q -n1 "$@" printenv SLURM_JOB_CPUS_PER_NODE; }
expect "   CoreSpecCount=2 CPUSpecList=6-7 " "$(scontrol show node | grep Spec)" "only n4 keeps cores"
expect "6 8" "$(cpus -w n4 --exclusive) $(cpus -w n4 --core-spec=0)" "the cores of the system"
expect 5 "$(cpus -p smt --thread-spec=3)" "--thread-spec"
expect 4 "$(cpus -p sockets)" "a whole socket"
expect_part "RestrictedCoresPerGPU=1(" "$(scontrol show node n3)"
run cpus -w n3 -c7
expect_match "1 .*not available" "$RC $ERR" "a restricted core without a GPU"
expect 7 "$(cpus -w n3 -c7 --gpus=1)" "a restricted core with its GPU"
must scontrol update PartitionName=short MaxCPUsPerSocket=2
expect 2 "$(shown partition short MaxCPUsPerSocket)" "the changed key"
run cpus -p short -c5
expect_match "1 .*not available" "$RC $ERR" "more than both sockets allow"
