#!/bin/bash
# On a node with two threads a core, --hint=nomultithread gives each task a core and binds it to its first thread;
# multithread uses both.
# srun(1) --hint, --threads-per-core, --ntasks-per-core; mc_support.html. t1 has 2 sockets x 2 cores x 2 threads.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

masks() {
  eventually 15 is_idle
  srun -p smt "$@" true 2>&1 | sed -n 's/^cpu-bind=MASK - .*, task  *\([0-9]*\)  *[0-9]* \[[0-9]*\]: mask \(0x[0-9a-f]*\) set$/\1=\2/p' | sort -n | tr '\n' ' '
}
expect "0=0x1 1=0x10 2=0x2 3=0x20 " "$(masks -n4 --cpu-bind=v)" "no hint"
expect "0=0x1 1=0x10 2=0x4 3=0x40 " "$(masks -n4 --hint=nomultithread --cpu-bind=v)" "nomultithread"
expect "0=0x1 1=0x10 2=0x2 3=0x20 " "$(masks -n4 --hint=multithread --cpu-bind=v)" "multithread"
expect "0=0x3 1=0x30 2=0xc 3=0xc0 " "$(masks -n4 --ntasks-per-core=1 --cpu-bind=v)" "--ntasks-per-core=1"
expect "0=0x3 1=0x30 2=0xc " "$(masks -n3 -c2 --cpu-bind=v)" "-c2"
expect "0=0x1 1=0x10 " "$(masks -n2 --threads-per-core=1 --cpu-bind=v,threads)" "--threads-per-core=1"
j=$(new_job alice -p smt -n4 --hint=nomultithread -o out --wrap 'echo $SLURM_HINT $SLURM_CPUS_ON_NODE $SLURM_JOB_CPUS_PER_NODE')
await_end "$j"
expect "nomultithread 4 4" "$(cat out)" "SLURM_HINT; processors count once a core"
