#!/bin/bash
# Jobs with shards or MPS share one GPU, which no job gets whole meanwhile.
# gres.html: Sharding, MPS Management.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain GresTypes=gpu,shard,mps 'PartitionName=parts Nodes=s1' \
  'NodeName=s1 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000 Gres=gpu:2,shard:8,mps:400'

sees() { srun -Q -p parts --mem=10 "$@" bash -c 'echo $CUDA_VISIBLE_DEVICES $SLURM_SHARDS_ON_NODE $CUDA_MPS_ACTIVE_THREAD_PERCENTAGE'; }
await_state "$(new_job alice -p parts --mem=10 --gres=shard:2 --wrap 'sleep 500')" RUNNING
expect "0 2" "$(sees --gres=shard:2)"
expect "1 3" "$(sees --gres=shard:3)"
expect "1" "$(sees --gres=gpu:1)"
expect "1 25" "$(sees --gres=mps:50)"
expect_part "Invalid generic resource (gres) specification" "$(sees --gres=gpu:1,shard:1 2>&1)"
