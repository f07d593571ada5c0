#!/bin/bash
# ROCm SMI and AMD SMI, as Debian builds them, find the GPUs and measure their load and energy in each second while steps
# come and go. Each runs for SAMPLE_SECONDS, and LIBRARIES chooses among them. docs/internals/nodes.md#gpu-libraries
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/amd.sh"
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/gpus.sh"
need perl
start_site plain "${GPU_SITE[@]}" AcctGatherEnergyType=acct_gather_energy/gpu AcctGatherNodeFreq=1 SlurmdDebug=debug
for node in n{1..4}; do kill "$(<"$DIR/run/$node.pid")"; done
make_amd_gpus
mount_amd_libraries
sed -i 's/^NodeName=g1 .*/& Gres=gpu:8/' "$SLURM_CONF"
echo 'NodeName=g1 AutoDetect=rsmi' >>"$DIR/etc/gres.conf"
must scontrol reconfigure

use() { sstat -nP -j "$JOB.batch" -o TRESUsageInTot | grep -o 'gres/gpumem=[^,]*,gres/gpuutil=[^,]*'; }
daemon_size() { echo "$(find "/proc/$daemon/fd" -type l | wc -l) open files and $(($(ps -o rss= "$daemon") / 1024)) MiB"; }

for library in ${LIBRARIES:-rocm_smi amd_smi}; do
  if [ "$library" = amd_smi ]; then rm "$AMD_LIBRARIES"/librocm_smi64.*; fi
  : >"$DIR/log/g1.out"
  set_amd_energy 0 1000000
  restart_node g1
  daemon=$(<"$DIR/run/g1.pid")
  await 30 '*renderD135*registered as*' cat "$DIR/log/g1.out"
  await 30 'idle none' gpu_node_state
  rm -f go
  submit alice -p gpu --gpus=2 --wrap "until [ -e $WORK/go ]; do srun sleep 1 || exit; done"
  await 30 'gres/gpumem=2*,gres/gpuutil=3' use
  before=$(daemon_size)
  set_amd_energy 0 101000000
  sleep "${SAMPLE_SECONDS:-20}"
  expect 0 "$(grep -c _smi "/proc/$daemon/maps")" "parts of $library in the daemon"
  echo "$library: the daemon had $before, and has $(daemon_size). Its children, by their number:"
  grep -o 'ends with .* MiB' "$DIR/log/g1.out" | sort | uniq -c
  touch go && await_end "$JOB"
  expect COMPLETED "$(job_state "$JOB")" "$library"
  expect_near 1530 "$(sacct -nPX -j "$JOB" -o ConsumedEnergyRaw)" 10 "the joules from $library"
  expect '' "$(grep -e 'no reading' -e 'is not known' "$DIR/log/g1.out")" "lost samples of $library"
done

# The runtime counts two GPUs in another order than the library does.
set_amd_number 0 1
set_amd_number 1 0
restart_node g1
await 30 1 srun -Q -p gpu --gpus=1 printenv ROCR_VISIBLE_DEVICES
