#!/bin/bash
# On nodes with several types of GPU, MIG devices, shards and two sockets, tasks have the device files that Slurm 26.05 gave them.
# It has cgroups of its own.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/sweep.sh"
. "$(dirname "$0")/../lib/sweep-devices.sh"
need_controllers devices
write_site_files() { make_sweep_devices && sweep_cgroup_conf >"$DIR/etc/cgroup.conf" || exit 1; }
start_site sweep-gpu

run_sweep sweep-gpu sample-gpu.jsonl
