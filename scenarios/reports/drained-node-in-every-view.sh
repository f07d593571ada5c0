#!/bin/bash
# A drained node is seen by sinfo -t drain, sinfo -R, -o %T and as a flag in scontrol; a job on it runs on; resume
# brings it back
# Source: github SckyzO/slurm_exporter#142, #178, ubccr/slurm-exporter#11, vpenso/prometheus-slurm-exporter#33,
# NVIDIA/nvidia-resiliency-ext#387
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

node=$(sinfo -h -N -t idle -o %N | tail -1)
id=$(new_job root -w "$node" -o /dev/null --wrap 'sleep 45')
eventually 30 is_state "$id" RUNNING || wrong "did not start"
scontrol update nodename="$node" state=drain 2>/dev/null && wrong "drained without a reason"
scontrol update nodename="$node" state=drain reason='bad fan: node 7' || wrong "exit $?"
[ "$(sinfo -h -N -n "$node" -o '%T %t' | sort -u)" = "draining drng" ] || wrong "with a job: $(sinfo -h -N -n "$node" -o '%T %t' | sort -u)"
[[ $(scontrol -o show node "$node") =~ State=MIXED\+DRAIN ]] || wrong "$(scontrol -o show node "$node" | grep -o 'State=[^ ]*')"
[ "$(squeue -h -j "$id" -o %t)" = R ] || wrong "the job on it is $(squeue -h -t all -j "$id" -o %T)"
scancel "$id"
eventually 30 is_over "$id"
quiet() { [ "$(sinfo -h -N -n "$node" -o '%T %t' | sort -u)" = "drained drain" ]; }
eventually 10 quiet || wrong "without a job: $(sinfo -h -N -n "$node" -o '%T %t' | sort -u)"
[ "$(sinfo -t drain -N -h -o %N | sort -u)" = "$node" ] || wrong "-t drain: $(sinfo -t drain -N -h -o %N)"
sinfo -h -R -o '%E|%N' | grep -qxF "bad fan: node 7|$node" || wrong "-R: $(sinfo -h -R -o '%E|%N')"
[[ $(scontrol -o show node "$node") =~ State=IDLE\+DRAIN ]] || wrong "$(scontrol -o show node "$node" | grep -o 'State=[^ ]*')"
scontrol update nodename="$node" state=resume
back() { [ "$(sinfo -h -N -n "$node" -o %T | sort -u)" = idle ]; }
eventually 10 back || wrong "after resume: $(sinfo -h -N -n "$node" -o %T | sort -u)"
