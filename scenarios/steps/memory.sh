#!/bin/bash
# --mem is per node, --mem-per-cpu per processor, 0 is all; a job that fits no node is refused, one that does not fit
# now waits.
# sbatch(1) --mem, --mem-per-cpu; slurm.conf(5) DefMemPerCPU. Nodes have 4000 MB, the default is 100 MB a processor.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

t() {
  local j
  j=$(new_job alice -w n1 "$@" -o out --wrap 'echo "$SLURM_MEM_PER_NODE|$SLURM_MEM_PER_CPU"')
  await_end "$j"
  echo "$(cat out) $(shown job "$j" AllocTRES | grep -o 'mem=[^,]*')"
}
expect "|100 mem=200M" "$(t -n2)" "default"
expect "1024| mem=1G" "$(t --mem=1G)" "--mem=1G"
expect "|300 mem=600M" "$(t -n2 --mem-per-cpu=300)" "--mem-per-cpu"
expect "| mem=4000M" "$(t --mem=0)" "--mem=0"
a=$(new_job alice -w n1 --mem=3000 --wrap 'sleep 60')
await_state "$a" RUNNING
b=$(new_job alice -w n1 --mem=2000 --wrap 'sleep 60')
await_reason "$b" Resources
expect "sbatch: error: Memory specification can not be satisfied~sbatch: error: Batch job submission failed: Requested node configuration is not available~" "$(as alice sbatch --mem=5000 --wrap true 2>&1 | tr '\n' '~')" "more than any node has"
