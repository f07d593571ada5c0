#!/bin/bash
# scontrol reconfigure with a mistake in slurm.conf changes nothing, says where it is, and the cluster goes on
# Source: operators: slurmctld ended at a reconfigure with an unknown key; github nebius/soperator#1192
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cp -p "$SLURM_CONF" conf
echo 'PartitonName=x Nodes=ALL' >>"$SLURM_CONF"
scontrol reconfigure >said 2>&1
rc=$?
cat conf >"$SLURM_CONF"
timeout 20 squeue -h >/dev/null || wrong "the controller does not answer any more"
[ $rc != 0 ] || wrong "exit 0: $(cat said)"
grep -q 'PartitonName' said || wrong "does not name the mistake: $(cat said)"
id=$(new_job root -o out --wrap 'echo fine')
eventually 30 is_over "$id" && [ "$(cat out)" = fine ] || wrong "a new job does not run"
