#!/bin/bash
# A step takes a part of its job's nodes: -w names them, -x leaves some out, -r N starts at the Nth, -N and -n bound it.
# srun(1) --nodelist, --exclude, --relative.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
lay() { srun "$@" bash -c 'echo $SLURM_PROCID:$SLURMD_NODENAME' 2>&1 2>>err | sort -n | tr '\n' ' '; echo; }
lay -N1 -n1 -w n3; lay -N2 -n2 -r1; lay -N2 -n2 -x n1; lay -N1 -n2; lay -N2 -n2 -w n2,n3; lay -N1 -n1 -w n4; lay -N4 -n4
X
salloc -Q -N3 -n3 --exclusive -w n[1-3] bash x >out 2>&1
expect "0:n3 " "$(sed -n 1p out)" "-w n3"
expect "0:n2 1:n3 " "$(sed -n 2p out)" "-r1"
expect "0:n2 1:n3 " "$(sed -n 3p out)" "-x n1"
expect "0:n1 1:n1 " "$(sed -n 4p out)" "-N1 -n2"
expect "0:n2 1:n3 " "$(sed -n 5p out)" "-w n2,n3"
sed -n '6,$p' out >rest
