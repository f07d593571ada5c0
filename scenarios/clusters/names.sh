#!/bin/bash
# A name service that hangs for the controllers of another cluster costs a command one time-out, as a silent cluster does.
# docs/operating/several-clusters.md
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/name-servers.sh"
start_site plain
start_name_servers
echo 'options timeout:30 attempts:5' >>"$DIR/etc/resolv"
silence_name_servers
echo 'ClusterName=far Controllers=f7,f8,f9' >"$DIR/etc/clusters.conf"
must scontrol reconfigure

# The resolver would wait for five minutes.
export MUSTER_CLUSTER_TIMEOUT=20
timeout 120 sbatch -M all -H --parsable -o /dev/null --wrap true >submitted 2>errors &
submitting=$!
run timeout 120 sinfo -M all -h -o %D
expect "1 4" "$RC $OUT"
expect_part "'far' can't be reached now" "$ERR"
wait $submitting
expect "0 1;plain" "$? $(<submitted)"
expect_part "Problem with submit to cluster far" "$(<errors)"
