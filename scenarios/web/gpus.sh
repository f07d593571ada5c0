#!/bin/bash
# The page counts GPUs where a site or a partition has them and CPUs otherwise, and shows the next maintenance.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
# Usage is reported when an hour is over.
set_local_time 11 59 20
start_web_site AccountingStorageTRES=gres/gpu GresTypes=gpu,shard 'PartitionName=cpu Nodes=x1' 'PartitionName=both Nodes=x1,n1' \
  'NodeName=x1 NodeAddr=127.0.0.1 Port=7008 CPUs=4 RealMemory=8000' 'PartitionName=shared Nodes=s1' \
  'NodeName=s1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000'
sed -i 's/^NodeName=s1 .*/& Gres=gpu:a100:2,shard:8/' "$SLURM_CONF"
printf 'NodeName=s1 %s\n' "Name=gpu Type=a100 File=$DIR/dev/gpu[0-1]" 'Name=shard Count=8' >>"$DIR/etc/gres.conf"
must scontrol reconfigure
restart_node s1
submit alice -J train -w 'n[1-2]' -N2 --gres=gpu:2 -t 60
submit bob -J mesh -p cpu -c3 -t 60
submit bob -J notebook -p shared --gres=shard:1 -t 60
await 120 '*alice*' sreport -nP -T gres/gpu cluster AccountUtilizationByUser start=11:00 end=12:00
browse gpus
