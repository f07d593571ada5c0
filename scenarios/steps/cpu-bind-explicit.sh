#!/bin/bash
# map_cpu and mask_cpu name processors by task, in turn; rank takes the task's number. All need the whole node to be the
# job's.
# srun(1) --cpu-bind=map_cpu, mask_cpu, rank.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
masks() { srun "$@" true 2>&1 | sed -n 's/^cpu-bind=\([A-Z]*\) *- .*, task  *\([0-9]*\)  *[0-9]* \[[0-9]*\]: mask \(0x[0-9a-f]*\) set$/\2=\1:\3/p' | sort -n | tr '\n' ' '; echo; }
masks -n4 --cpu-bind=v,map_cpu:3,1,0,2; masks -n4 --cpu-bind=v,mask_cpu:0x3,0xc; masks -n3 --cpu-bind=v,rank; masks -n3 --cpu-bind=v,map_cpu:5; masks -n3 --cpu-bind=v,mask_cpu:0x1*2,0x80
X
salloc -Q -N1 -w n1 -n8 bash x >out 2>&1
expect "0=MAP:0x8 1=MAP:0x2 2=MAP:0x1 3=MAP:0x4 " "$(sed -n 1p out)" "map_cpu"
expect "0=MASK:0x3 1=MASK:0xc 2=MASK:0x3 3=MASK:0xc " "$(sed -n 2p out)" "mask_cpu"
expect "0=RANK:0x1 1=RANK:0x2 2=RANK:0x4 " "$(sed -n 3p out)" "rank"
expect "0=MAP:0x20 1=MAP:0x20 2=MAP:0x20 " "$(sed -n 4p out)" "map_cpu of one"
expect "0=MASK:0x1 1=MASK:0x1 2=MASK:0x80 " "$(sed -n 5p out)" "mask_cpu with *2"
