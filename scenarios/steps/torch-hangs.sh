#!/bin/bash
# A hung torchrun is ended in each of its three forms, and one that only writes checkpoints is not.
# TORCHRUN names the program of a PyTorch from 2.4 on, such as that of conda-forge's pytorch-cpu.
# docs/using/training.md: Progress
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib/scenario.sh"
need "${TORCHRUN:-/opt/pytorch/bin/torchrun}"
export TORCHRUN=${TORCHRUN:-/opt/pytorch/bin/torchrun} GLOO_SOCKET_IFNAME=lo OMP_NUM_THREADS=1
start_site steps SlurmdTimeout=30

cat >train.py <<'PYTHON'
import os, sys, time, torch, torch.distributed as group
group.init_process_group("gloo")
print("step 1", flush=True)
if sys.argv[1] == "hang" and group.get_rank() == 1:
    time.sleep(1000)
for step in range(600):
    group.all_reduce(torch.zeros(8))
    time.sleep(0.1)
    if step % 20 == 0 and group.get_rank() == 0:
        torch.save({"step": step}, "checkpoint.pt")
PYTHON
port='$((20000 + SLURM_JOB_ID))'
forms=(
  "srun sh -c 'exec \$TORCHRUN --nnodes=2 --node_rank=\$SLURM_NODEID --master_addr=127.0.0.1 --master_port=$port train.py \$WORKER'"
  "srun \$TORCHRUN --nnodes=2 --rdzv_backend=c10d --rdzv_endpoint=127.0.0.1:$port --local_addr=127.0.0.1 train.py \$WORKER"
  '$TORCHRUN --standalone --local_addr=127.0.0.1 --nproc_per_node=2 train.py $WORKER'
)
train() { WORKER=$1 submit alice -D "$WORK" -N2 --mem=400 --hang-timeout=0:30 -o "$1.%j" --wrap "$2"; }
for form in "${forms[@]}"; do
  train hang "$form" && plain=$JOB
  train hang "$form 2>&1 | tee log" && piped=$JOB
  for job in "$plain" "$piped"; do
    await_state "$job" FAILED 120
    expect_part 'step 1' "$(cat "hang.$job")" "$form"
  done
  train quiet "$form"
  await_state "$JOB" COMPLETED 120
done
