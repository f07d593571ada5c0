#!/bin/bash
# Tasks really run on the processors that they are bound to. Only ConstrainCores keeps them from taking others.
# cgroup.conf(5) ConstrainCores.
. "$(dirname "$0")/../lib/scenario.sh"
need_controllers memory cpuset
[ "$(nproc)" -ge 2 ] || need "two processors"
start_site confined

expect 2 "$(as alice srun -n2 grep Cpus_allowed: /proc/self/status | sort -u | wc -l)" "different masks"
expect "1 $(nproc)" "$(as alice srun sh -c 'echo $(nproc) $(taskset -c 0-1023 nproc)')"
confine ConstrainCores=yes
expect 1 "$(as alice srun taskset -c 0-1023 nproc)"
# Steps that begin and end together share the groups of job and node.
must as alice salloc -Q -n2 sh -c 'seq 30 | xargs -P6 -I{} srun -n1 --overlap --mem=0 true'
await_no_cgroups
