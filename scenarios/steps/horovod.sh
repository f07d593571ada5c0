#!/bin/bash
# Horovod trains a model on two nodes. srun starts its ranks, and MPICH finds them through PMI.
# deploy/test does not install it because of its size. Put DIR/bin on PATH after:
#   micromamba create -p DIR -c conda-forge 'horovod=*=cpu_mpi_mpich*' pytorch
. "$(dirname "$0")/../lib/scenario.sh"
need horovodrun
start_site steps

# The ranks have the targets 2 and 4. Only averaged gradients lead both to 3.
cat >train.py <<'PYTHON'
import os, torch, horovod.torch as hvd
hvd.init()
weight = torch.nn.Parameter(torch.rand(1))
hvd.broadcast_parameters({"weight": weight.data}, root_rank=0)
optimizer = hvd.DistributedOptimizer(torch.optim.SGD([weight], lr=0.25), named_parameters=[("weight", weight)])
for _ in range(20):
    optimizer.zero_grad()
    (weight - 2 * (hvd.rank() + 1)).square().backward()
    optimizer.step()
os.write(1, f"{hvd.rank()}/{hvd.size()} {os.environ['SLURMD_NODENAME']} {weight.item():.2f}\n".encode())
PYTHON
must as alice srun -Q -w 'n[1-2]' --mem=1000 --mpi=pmi2 "$(dirname "$(type -P horovodrun)")/python" train.py
expect "0/2 n1 3.00 / 1/2 n2 3.00" "$(sort <<<"$OUT" | one_line)"
