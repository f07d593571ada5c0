#!/bin/bash
# Shards without a type have that of their GPUs, in requests of jobs and steps and in listings.
# gres.html: Sharding
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain GresTypes=gpu,shard 'PartitionName=parts Nodes=s[1-3]' \
  'NodeName=s1 NodeAddr=127.0.0.1 Port=7008 CPUs=4 RealMemory=8000 Gres=gpu:v100:1,shard:4' \
  'NodeName=s2 NodeAddr=127.0.0.1 Port=7009 CPUs=4 RealMemory=8000 Gres=gpu:a100:1,shard:4' \
  'NodeName=s3 NodeAddr=127.0.0.1 Port=7010 CPUs=4 RealMemory=8000 Gres=gpu:a100:1,shard:a100:4'

# shellcheck disable=SC2016 # the task expands them
sees() { srun -Q -p parts --mem=10 "$@" bash -c 'echo $SLURMD_NODENAME $SLURM_SHARDS_ON_NODE'; }
expect "s2 3" "$(sees --gres=shard:a100:3)"
expect "s1 2" "$(sees --gres=shard:2)"
expect "gpu:a100:1,shard:a100:4" "$(sinfo -hn s2 -p parts -o %G)"
# shellcheck disable=SC2016 # the task expands it
total() { srun -Q -p parts --mem=10 "$@" bash -c 'scontrol -d show job $SLURM_JOB_ID' | grep -o 'JOB_GRES=.*'; }
expect JOB_GRES=shard:2 "$(total -w s1 --gres=shard:2)"
expect JOB_GRES=shard:a100:2 "$(total -w s3 --gres=shard:2)"
for list in gpu:a100:1,shard:2 gpu:a100:1,shard:a100:4; do
  must scontrol update nodename=s2 gres=$list
  expect "gpu:a100:1,shard:a100:${list: -1}" "$(sinfo -hn s2 -p parts -o %G)"
done
