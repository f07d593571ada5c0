#!/bin/bash
# The page shows the energy of jobs and nodes.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
mount -t tmpfs class /sys/class && mkdir -p /sys/class/powercap/intel-rapl:0 || exit 1
for file in name=package-0 max_energy_range_uj=90000000000 energy_uj=0; do
  echo "${file#*=}" >"/sys/class/powercap/intel-rapl:0/${file%=*}"
done
start_web_site AcctGatherEnergyType=acct_gather_energy/rapl AcctGatherNodeFreq=1 MetricsType=metrics/openmetrics
# Idle energy counts from a node's first reading in the log.
await 30 '*muster_node_energy_joules_total{node="n1"} 0*' curl -s --noproxy '*' http://127.0.0.{1,2,3}:6817/metrics/nodes
browse energy
