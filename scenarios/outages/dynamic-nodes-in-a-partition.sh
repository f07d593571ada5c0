#!/bin/bash
# While the controllers cannot reach each other, one dynamic node restarts and another is new. Both serve afterwards.
# Slurm's guide to dynamic nodes
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/outages.sh"
need nft
start_site plain MaxNodeCount=6 "NodeSet=spot Feature=spot" "PartitionName=spot Nodes=spot"
start_node() { start "$1" "$BIN/muster-noded" -D -Z -N "$1" --conf "Port=701${1#d} CPUs=2 RealMemory=500 Features=spot"; }
start_node d1
await 20 IDLE+DYNAMIC_NORM shown node d1 State
submit alice -p spot --no-requeue
await 20 1 pgrep -c -u alice -x sleep

nft -f - <<RULES || exit 1
table ip partition {
  chain input {
    type filter hook input priority 0
    tcp dport 6820 drop
  }
}
RULES
start_node d2
restart_node d1
# Longer than the leader keeps its office without a majority.
sleep 10
nft delete table ip partition

await 40 'd\[1-2\]' sinfo -h -p spot -o %N
expect "d1 d2" "$(timeout 90 srun -Q -p spot -N2 printenv SLURMD_NODENAME | sort | xargs)"
expect "RUNNING 1" "$(job_state "$JOB") $(pgrep -c -u alice -x sleep)" "the job on d1"
