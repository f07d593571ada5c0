#!/bin/bash
# Without cgroups, OverMemoryKill ends a step that a sample finds above its limit. Its user cannot turn the samples off.
# slurm.conf(5) JobAcctGatherParams; srun(1) --acctg-freq.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps JobAcctGatherParams=OverMemoryKill

run as alice srun --mem=30 --acctg-freq=task=0 true
expect "srun: error: Unable to allocate resources: Invalid accounting frequency requested" "$ERR"

run as alice salloc --mem=30 srun --acctg-freq=task=0 sh -c 'echo $SLURM_JOB_ID; dd if=/dev/zero bs=60M count=1 | sleep 60'
expect_match ".*StepId=$OUT.0 exceeded memory limit \([0-9]+ > 31457280\), being killed.*" "$ERR"
await 15 OUT_OF_MEMORY sacct -nP -j "$OUT.0" -o State

run as alice srun --mem=30 sh -c '(setsid sh -c "dd if=/dev/zero bs=60M count=1 | sleep 60" &); sleep 60'
expect_part "exceeded memory limit" "$ERR"

# With UsePss, processes are not killed for pages that they share. With NoShared, shared memory does not count at all.
need python3
hold() { as alice srun --mem=100 python3 -c "import mmap, os, time; $1; time.sleep($2)"; }
for word in UsePss NoShared; do
  sed -i "/^JobAcctGatherParams=/c JobAcctGatherParams=OverMemoryKill,$word" "$SLURM_CONF"
  must scontrol reconfigure
  case $word in
    UsePss) must hold 'data = b"x" * (40 << 20); os.fork(); os.fork()' 2 ;;
    NoShared) must hold 'data = mmap.mmap(-1, 120 << 20); [data.write(b"x" * 4096) for _ in range(120 << 8)]' 2 ;;
  esac
  run hold 'os.fork(); data = b"x" * (60 << 20)' 60
  expect_part "exceeded memory limit" "$ERR" "$word, and private memory"
done
