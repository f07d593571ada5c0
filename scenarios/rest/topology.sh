#!/bin/bash
# A client sets the topology of a partition and the places of a node, and asks for segments and for a block of its own.
# The schemas partition_info, update_node_msg and job_desc_msg of slurmrestd.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/rest.sh"
# shellcheck disable=SC2119 # it needs no further line
start_rest_site
printf '%s\n' '- {topology: plain, cluster_default: true, flat: true}' \
  '- {topology: racks, block: {blocks: [{block: r1, nodes: "n[1-2]"}, {block: r2, nodes: "n[3-4]"}]}}' >"$DIR/etc/topology.yaml"
must scontrol reconfigure

must_api root POST partitions '{"partitions": [{"name": "racks", "nodes": {"configured": "n[1-4]"}, "topology": "racks"}]}'
must_api root POST node/n2 '{"topology_str": "racks:r2"}'
must_api root POST node/n3 '{"topology_str": "racks:r1"}'
api root POST node/n3 '{"topology_str": "racks:r9"}'
expect_part 'topology configuration is not available' "$(got '.errors[0].error')"
must_api alice GET node/n3
expect racks:r1 "$(got '.nodes[0].topology')"

must_api alice POST job/submit "$(job true 'partition: "racks", minimum_nodes: 2, segment_size: 1, flags: ["SPREAD_SEGMENTS"]')"
await 15 'n\[1-2\]' shown job "$(got .job_id)" NodeList
must_api alice POST job/submit "$(job 'sleep 500' 'partition: "racks", required_nodes: ["n1"], shared: ["topo"]')"
await 15 n3 sinfo -h -p racks -t blocked -o %N
