#!/bin/bash
# Tasks are bound to sockets, cores or threads if they ask for it, or if the step has just one of them for each task.
# srun(1) --cpu-bind, "Auto Binding", --mem-bind. The masks are those of Slurm 22.05; t1 has 2 x 2 x 2 threads.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

submit root -p smt -n8
await_state $JOB RUNNING
while read -r masks options; do
  # shellcheck disable=SC2086 # several words
  expect "$masks" "$(srun --jobid $JOB $options printenv SLURM_CPU_BIND_LIST </dev/null | sort -u)" "$options"
done <<'TABLE'
0x0F,0xF0           -n2
0xFF                -n3
0x03,0x30,0x0C,0xC0 -n4
0xFF                -n9 -O --cpu-bind=cores
0x33,0xCC           -n2 -c4 -m block:fcyclic
0x03,0x30,0x0C      -n3 --cpu-bind=cores
0x03,0x0C,0x30      -n3 --cpu-bind=cores -m block:block
0x01,0x10,0x02      -n3 --cpu-bind=threads
0x0F,0xF0,0x0F      -n3 --cpu-bind=sockets
0x0F,0x0F,0x0F      -n3 --cpu-bind=sockets -m block:block
0x01,0x10           -n2 --hint=nomultithread
0x03,0x30           -n2 --ntasks-per-core=1
TABLE

must srun -Q --mem-bind=v,local printenv SLURM_MEM_BIND
expect verbose,local "$OUT"
expect_match "mem-bind=LOC - n., task  0  0 \[[0-9]+\]: mask 0x1 set" "$ERR"
if [ -e /proc/self/numa_maps ]; then
  expect_part " bind:0 " "$(salloc -Q --mem-bind=map_mem:0 srun head -1 /proc/self/numa_maps)"
  expect_part " prefer:0 " "$(srun --mem-bind=prefer,mask_mem:0x1 head -1 /proc/self/numa_maps)"
fi
expect_part "NUMA node 999 does not exist" "$(srun --mem-bind=map_mem:999 true 2>&1)"
