#!/bin/bash
# Defaults of deployment tools act: ranks by switch, nodes by their Extra, and a machine for each job.
# slurm.conf(5): TopologyParam, extra_constraints, PowerDownOnIdle
# shellcheck disable=SC2016 # the job expands them
. "$(dirname "$0")/../lib/scenario.sh"
write_site_files() { printf '%s\n' 'SwitchName=a Nodes=n1,v1' 'SwitchName=b Nodes=n2,v2' 'SwitchName=top Switches=a,b' >"$DIR/etc/topology.conf"; }
start_site power TopologyPlugin=topology/tree TopologyParam=SwitchAsNodeRank SchedulerParameters=extra_constraints
echo 'PartitionName=all Nodes=ALL PowerDownOnIdle=YES' >>"$SLURM_CONF"
must scontrol reconfigure

kill "$(<"$DIR/run/n2.pid")" && eventually 10 is_gone n2
start n2 "$BIN/muster-noded" -D -f "$SLURM_CONF" -N n2 --extra '{"score": 4}' --instance-id i-7
await 20 '*InstanceId=i-7*' scontrol show node n2
must scontrol update NodeName=n1 Extra='{"score": 2}'
expect n2 "$(timeout 100 srun -Q --extra='score>3' printenv SLURMD_NODENAME)"
run sbatch --extra=plain --wrap true
expect 1 "$RC" "a text that is no constraint"

must timeout 100 srun -Q -p all -N4 sh -c 'echo $SLURM_PROCID $SLURMD_NODENAME $SLURM_TOPOLOGY_ADDR'
expect "0 n1 top.a.n1 / 1 v1 top.a.v1 / 2 n2 top.b.n2 / 3 v2 top.b.v2" "$(sort <<<"$OUT" | one_line)"
await 30 'idle[%~]' sinfo -hN -n v1 -p cloud -o %T
