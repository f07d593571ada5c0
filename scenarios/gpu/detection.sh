#!/bin/bash
# The node has the GPUs that nvidia-smi lists. CUDA gives a job the GPU that it has got, and none to a job without one.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
start_gpu_site
figure "$(ask_smi name,driver_version | sort | uniq -c | xargs)"
as_type() { tr 'A-Z ' a-z_ | sort; }
expect "$(ask_smi name | as_type)" "$(muster-noded -G -N n1 2>/dev/null | grep -oP 'Type=\K\S+' | sort)" "the types"
in_cuda() { as alice srun -Q "$@" python3 cuda.py list; }

# Detected GPUs have the order of their PCI addresses.
expect_own_gpu() {
  local index
  index=$(as alice srun -Q --gpus=1 printenv SLURM_STEP_GPUS)
  expect "$(ask_smi pci.bus_id,uuid | sort | sed -n "$((index + 1))s/.* //p")" "$(in_cuda --gpus=1)" "the GPU of a job $1"
  expect '' "$(CUDA_VISIBLE_DEVICES=0 in_cuda)" "the GPUs of a job without any $1"
}
expect_own_gpu "with ConstrainDevices"
expect '' "$(in_cuda env -u CUDA_VISIBLE_DEVICES)" "the GPUs that a job without any can open"
expect 2.0 "$(as alice srun -Q --gpus=1 python3 -c 'import torch; print(torch.ones(2, device="cuda").sum().item())')" "PyTorch"
confine ConstrainDevices=no
expect_own_gpu "without ConstrainDevices"
expect '' "$(muster doctor --no-jobs | grep -iE 'gpu|AutoDetect' | grep -v ^ok)" "what the doctor finds"
