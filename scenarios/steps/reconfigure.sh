#!/bin/bash
# scontrol reconfigure goes back to slurm.conf for nodes and partitions. A lower SlurmdTimeout reaches the nodes.
# scontrol(1) reconfigure; slurm.conf(5) ReconfigFlags.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain ReconfigFlags=KeepPartState

must scontrol update nodename=n1 availablefeatures=x weight=7
must scontrol update partition=debug nodes-='n[2-4]' priority=5 state=down
must scontrol update partition=debug nodes+=n3
expect "n1 x 7 5 down n3 (null) 1 5 down" "$(sinfo -hN -o '%N %f %w %p %a' | xargs)"
echo SlurmdTimeout=9 >>"$SLURM_CONF"
find_leader
sessions() { grep -c 'opened its session' "$DIR/log/$LEADER.out"; }
before=$(sessions)
scontrol reconfigure
expect "n[1-4] (null) 1 1 down" "$(sinfo -h -o '%N %f %w %p %a')"
eventually 5 eval '[ $(sessions) -ge $((before + 4)) ]' || wrong "the nodes did not learn their new interval"
