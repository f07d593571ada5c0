#!/bin/bash
# The collectors of GPU Cluster Monitoring read squeue, sinfo, sdiag, sacct, sacctmgr and scontrol.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool gcm
start_clients_site
submit alice -J gcm -t5 -N2 --gres=gpu:1 --mem=300
running=$JOB
submit alice -J gcm -t5 -a 1-3 -d "afterok:$running" --gpus=2
await 15 RUNNING sacct -nPX -j "$running" -o state
await_reason "$JOB" Dependency
must_pass use_gcm.py
