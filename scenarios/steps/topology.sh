#!/bin/bash
# A job lies on few switches. With --switches it waits for them, but no longer than it says.
# topology.conf(5), sbatch(1) --switches, scontrol(1) show topology.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps TopologyPlugin=topology/tree
printf 'SwitchName=%s\n' 's1 Nodes=n[1,3]' 's2 Nodes=n[2,4]' 'top Switches=s[1-2]' >"$DIR/etc/topology.conf"
must scontrol reconfigure

expect "SwitchName=s2 Level=0 LinkSpeed=1 Nodes=n[2,4] / SwitchName=top Level=1 LinkSpeed=1 Nodes=n[1-4] Switches=s[1-2]" \
  "$(scontrol show topology n2 | one_line)"
expect "top.s1.n1 / top.s1.n3" "$(srun -Q -N2 printenv SLURM_TOPOLOGY_ADDR | sort | one_line)"
a=$(new_job alice -w 'n[1-2]' --exclusive -t 9 --wrap 'sleep 500')
await_state "$a" RUNNING
patient=$(new_job alice -N2 --switches=1@60 --wrap true)
await_reason "$patient" Resources
expect "1@00:05:00" "$(shown job "$patient" Switches)" "max_switch_wait"
hasty=$(new_job alice -N2 -t 1 --switches=1@0:1 --wrap true)
await_end "$hasty"
expect "n[3-4] PENDING" "$(shown job "$hasty" NodeList) $(job_state "$patient")"
scancel "$a"
await_end "$patient"
expect_match 'n\[(1,3|2,4)\]' "$(shown job "$patient" NodeList)"
