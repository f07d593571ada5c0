#!/bin/bash
# -m arbitrary places task i on line i of the file that SLURM_HOSTFILE names; the job's nodes are those of the file.
# srun(1) --distribution=arbitrary, SLURM_HOSTFILE, --nodelist (a name with a slash is a file too).
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

printf '%s\n' n3 n1 n1 n2 >hosts
export SLURM_HOSTFILE=$WORK/hosts
expect "0:n3:0 1:n1:0 2:n1:1 3:n2:0" "$(layout -m arbitrary -n4)" "hostfile"
unset SLURM_HOSTFILE
expect "0:n1:0 1:n2:0 2:n3:0" "$(layout -N3 -n3 -w "$WORK/hosts")" "-w FILE names nodes, not an order"
expect "0:n3:0 1:n1:0 2:n3:1" "$(salloc -Q -m arbitrary -w n3,n1,n3 srun bash -c "$WHERE" | sort | paste -sd' ')" "in a job"
