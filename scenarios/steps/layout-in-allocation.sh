#!/bin/bash
# In an allocation of whole nodes -m block deals the tasks out evenly with neighbours together, cyclic one by one,
# plane=S in blocks of S; Pack fills.
# srun(1) --distribution (its example: four tasks on three nodes are 2, 1, 1); dist_plane.html.
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

cat >x <<'X'
lay() { srun "$@" bash -c 'echo $SLURM_PROCID:$SLURMD_NODENAME:$SLURM_LOCALID' 2>>err | sort -n | tr '\n' ' '; echo; }
lay -n4; lay -n5 -m block; lay -n5 -m cyclic; lay -n6 -m plane=2; lay -n10 -m block; lay -n10 -m '*,Pack'; lay -n5 -m plane=4
X
salloc -Q -N3 --exclusive bash x >out 2>&1
expect "0:n1:0 1:n1:1 2:n2:0 3:n3:0 " "$(sed -n 1p out)" "-n4"
expect "0:n1:0 1:n1:1 2:n2:0 3:n2:1 4:n3:0 " "$(sed -n 2p out)" "-n5 block"
expect "0:n1:0 1:n2:0 2:n3:0 3:n1:1 4:n2:1 " "$(sed -n 3p out)" "cyclic"
expect "0:n1:0 1:n1:1 2:n2:0 3:n2:1 4:n3:0 5:n3:1 " "$(sed -n 4p out)" "plane=2"
expect "0:n1:0 1:n1:1 2:n1:2 3:n1:3 4:n2:0 5:n2:1 6:n2:2 7:n3:0 8:n3:1 9:n3:2 " "$(sed -n 5p out)" "-n10 block"
expect "0:n1:0 1:n1:1 2:n1:2 3:n1:3 4:n1:4 5:n1:5 6:n1:6 7:n1:7 8:n2:0 9:n2:1 " "$(sed -n 6p out)" "-n10 Pack"
expect "0:n1:0 1:n1:1 2:n1:2 3:n2:0 4:n3:0 " "$(sed -n 7p out)" "-n5 plane=4"
