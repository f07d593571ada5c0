#!/bin/bash
# A user's illegal memory access leaves the node in service. If the site lists its Xid error as fatal, the node fails.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/real-gpu.sh"
[ -n "${MUSTER_GPU_XID:-}" ] || { echo "it provokes Xid errors, which a site's monitoring may act on, so it needs MUSTER_GPU_XID=yes" && exit 77; }
start_gpu_site
crash() { expect_part CUDA_ERROR_ILLEGAL_ADDRESS "$(as alice srun -Q --gpus=1 python3 cuda.py crash 2>&1)"; }

crash
await 20 '*which is not in muster_gpu_faults*' cat "$DIR/log/n1.out"
xids=$(grep -oP 'reported Xid \K\d+' "$DIR/log/n1.out" | sort -u | paste -sd+)
figure "the access has raised Xid $xids"
must as alice srun --gpus=1 python3 cuda.py list
await 20 'idle none' node_state

sed -i "s/muster_gpu_faults/&=$xids/" "$DIR/etc/real-gpu.conf"
must scontrol reconfigure
crash
await 20 'fail *Xid*' node_state
must scontrol update NodeName=n1 State=RESUME
must as alice srun --immediate=60 --gpus=1 python3 cuda.py list
