#!/bin/bash
# Each partition has a topology of topology.yaml. Jobs and their segments stay within blocks, and may have blocks alone.
# topology.yaml(5), sbatch(1) --segment and --exclusive, scontrol(1) show topology.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps
yaml=$DIR/etc/topology.yaml
echo '- {topology: t, torus3d: {toruses: []}}' >"$yaml"
run scontrol reconfigure
expect_match "1 .*topology t: torus3d is not supported.*" "$RC $ERR"
cat >"$yaml" <<'END'
- {topology: plain, cluster_default: true, flat: true}
- topology: racks
  block: {blocks: [{block: r1, nodes: "n[1-2]"}, {block: r2, nodes: "n[3-4]"}]}
- topology: fabric
  tree: {switches: [{switch: top, children: "s[1-2]"}, {switch: s1, nodes: "n[1,3]"}, {switch: s2, nodes: "n[2,4]"}]}
END
echo 'PartitionName=racks Nodes=n[1-4] Topology=racks' >>"$SLURM_CONF"
must scontrol reconfigure
must scontrol show topoconf
echo "$OUT" >"$yaml"
must scontrol reconfigure
expect "BlockName=r2 BlockIndex=1 Nodes=n[3-4] BlockSize=2 / AggregatedBlock=r[1-2] BlockIndex=2 Nodes=n[1-4] BlockSize=4" \
  "$(scontrol show topology racks node=n3 | one_line)" "after topoconf was read back"

# A partition of the same nodes with another topology, and a node that moves to a new switch.
run scontrol create PartitionName=tree Nodes=ALL Topology=none
expect_match "1 .*Requested topology configuration is not available" "$RC $ERR"
must scontrol create PartitionName=tree Nodes=ALL Topology=fabric
must scontrol update NodeName=n1 Topology=racks:r1,fabric:top:s3
expect "fabric racks:r1,fabric:top:s3" "$(shown partition tree Topology) $(shown node n1 Topology)"
expect "n2 / n4" "$(srun -Q -p tree -N2 printenv SLURMD_NODENAME | sort | one_line)"

# Segments.
run sbatch -p racks -N3 --segment=2 --wrap true
expect_match "1 .*evenly divisible.*" "$RC $ERR"
eventually 15 is_idle
expect "n[1,3] / 1" "$(salloc -Q -p racks -N2 --segment=1 --spread-segments printenv SLURM_JOB_NODELIST SLURM_JOB_SEGMENT_SIZE | one_line)"
expect_part "on nodes n[2-3] " "$(sbatch --test-only -p racks -N2 -x n1,n4 --segment=1 --wrap true 2>&1)"
edges=$(new_job alice -w n1,n4 --exclusive --wrap 'sleep 500')
await_state "$edges" RUNNING
pair=$(new_job alice -p racks -N2 --wrap true)
await_reason "$pair" Resources
expect_part "In topology racks it needs 2 nodes within one block of 2." "$(muster why "$pair")"
must scontrol update JobId="$pair" SegmentSize=1
await_end "$pair"
expect "n[2-3] 1" "$(shown job "$pair" NodeList) $(shown job "$pair" SegmentSize)"

# A job waits for an empty block, and keeps it from the jobs of all partitions.
alone=$(new_job alice -p racks -w n2 --exclusive=topo --wrap 'sleep 500')
await_reason "$alone" Resources
scancel "$edges"
await_state "$alone" RUNNING
expect "TOPO n1" "$(shown job "$alone" Exclusive) $(sinfo -h -p racks -t blocked -o %N)"
other=$(new_job bob -w n1 --wrap true)
await_reason "$other" Resources
expect_part "Jobs with --exclusive=topo block n[1-2]." "$(muster why "$other")"
scancel "$alone"
await_end "$other"
must scontrol update PartitionName=racks Exclusive=TOPO
expect "TOPO n4" "$(shown partition racks Exclusive) $(salloc -Q -p racks -w n3 sinfo -h -p racks -t blocked -o %N)"
must scontrol update PartitionName=racks Exclusive=NO
expect NO "$(shown partition racks Exclusive)"

# A reservation by count takes nodes on which one job can run.
must scontrol create reservation=one nodes=n1 users=alice start=now+1hour duration=5
must scontrol create reservation=pair partition=racks nodecnt=2 users=alice start=now+1hour duration=5
expect 'n[3-4]' "$(shown reservation pair Nodes)"

must sbatch -H --segment=0 --wrap true
echo "- {topology: racks, block: {block_sizes: [4, 8, 16], blocks: [{block: r1, nodes: 'n[1-4]'}, {block: r2}]}}" >"$yaml"
must scontrol reconfigure
expect "BlockName=r2 BlockIndex=1 BlockSize=4 / AggregatedBlock=r[1-2] BlockIndex=2 Nodes=n[1-4] BlockSize=8" \
  "$(scontrol show topology racks | sed 1d | one_line)"
expect '   SegmentSize=1 SpreadSegments=Yes' \
  "$(scontrol show job "$(new_job alice -H --segment=1 --spread-segments --wrap true)" | grep Segment)"
