#!/bin/bash
# A node whose port the leader cannot reach returns by itself when that is open, as the doctor says.
# If it has got another problem meanwhile, it stays drained for that.
# docs/operating/monitor.md: Check the cluster
export SCENARIO_CONTROLLERS=c1
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
write_site_files() { mount --mkdir -t tmpfs -o size=200m,mode=755 spool "$DIR/spool/n2"; }
start_site plain

refuse_connections 'tcp dport 7001-7002'
await 90 'n\[1-2\]' sinfo -h -t drained -o %N
advised 'FAILED nodes n1: Port unreachable: 127.0.0.1:7001' \
  'check that muster-noded listens at that address, and open the port for the controllers; the drain then ends'
must fallocate -l "$(($(df -B1 --output=avail "$DIR/spool/n2" | tail -n 1) - 1000000))" "$DIR/spool/n2/filler"
submit alice -w n2
await 60 '*this node cannot run jobs*' cat "$DIR/log/n2.out"
# The node sends two heartbeats in this time.
sleep 10
allow_connections
await_service n1

await 60 'SlurmdSpoolDir*' sinfo -hn n2 -o %E
expect 'PENDING 0' "$(squeue -h -t all -j "$JOB" -O State,RestartCnt | xargs)" "the job that waits for the node with the full spool"
rm "$DIR/spool/n2/filler"
await_state "$JOB" RUNNING 60
