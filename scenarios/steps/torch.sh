#!/bin/bash
# PyTorch starts on two nodes from the variables of srun, and by torchrun.
# Needs Debian's python3-torch, which deploy/test does not install because of its size.
. "$(dirname "$0")/../lib/scenario.sh"
need /usr/bin/torchrun
start_site steps

cat >sum.py <<'PYTHON'
import os, torch, torch.distributed as group
os.environ.setdefault("RANK", os.environ["SLURM_PROCID"])
os.environ.setdefault("WORLD_SIZE", os.environ["SLURM_NTASKS"])
group.init_process_group("gloo")
total = torch.tensor(group.get_rank())
group.all_reduce(total)
os.write(1, f"{group.get_rank()}/{group.get_world_size()} sum {total}\n".encode())
PYTHON
# The scenario has a network of its own, so the port is free.
export MASTER_ADDR=127.0.0.1 MASTER_PORT=29500 GLOO_SOCKET_IFNAME=lo
wanted="0/2 sum 1 / 1/2 sum 1"
must as alice srun -Q -N2 --mem=1000 /usr/bin/python3 sum.py
expect "$wanted" "$(sort <<<"$OUT" | one_line)"
# Without -r and -t, torchrun 1.13 fails under Python 3.11.
must as alice srun -Q -N2 --mem=1000 sh -c \
  'exec /usr/bin/torchrun -r 1 -t 1 --nnodes $SLURM_NNODES --node_rank $SLURM_NODEID sum.py'
expect "$wanted" "$(sed 's/^\[default0\]://' <<<"$OUT" | sort | one_line)" torchrun
