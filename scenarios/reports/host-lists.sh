#!/bin/bash
# scontrol show hostnames keeps leading zeros and takes lists within brackets
# Source: github facebookincubator/submitit#4, futureverse/parallelly#140, soravux/scoop#26, pmodels/mpich#3946
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

same() { [ "$(scontrol show hostnames "$1" | tr '\n' ' ')" = "$2 " ] || wrong "$1 is $(scontrol show hostnames "$1" | tr '\n' ' ')"; }
same 'b04-[09-10]' 'b04-09 b04-10'
same 'nodes[006,011]' 'nodes006 nodes011'
same 's13n[09-11],gpu-a1' 's13n09 s13n10 s13n11 gpu-a1'
same 'r[1-2]n[08-09]' 'r1n08 r1n09 r2n08 r2n09'
same n n
[ "$(scontrol show hostlistsorted c3,c1,c2,c10)" = 'c[1-3,10]' ] || wrong "sorted: $(scontrol show hostlistsorted c3,c1,c2,c10)"
[ "$(scontrol show hostlist c09,c10,c11)" = 'c[09-11]' ] || wrong "folded: $(scontrol show hostlist c09,c10,c11)"
[ "$(SLURM_JOB_NODELIST='x[1-2]' SLURM_NODELIST='x[1-2]' scontrol show hostnames | tr '\n' ' ')" = "x1 x2 " ] || wrong "without an argument it does not take SLURM_JOB_NODELIST"
