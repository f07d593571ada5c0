#!/bin/bash
# ClusterShell finds nodes by partition, state, job and user, with its own example of a source for Slurm.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool clustershell
start_clients_site
export CLUSTERSHELL_CFGDIR=$WORK
mkdir groups.conf.d
cp "$(find "$VIRTUAL_ENV" -path '*/groups.conf.d/slurm.conf*' -print -quit)" groups.conf.d/slurm.conf
printf '[Main]\ndefault: slurmpart\nconfdir: %s/groups.conf.d\nautodir:\n' "$WORK" >groups.conf
submit alice -w n2 --exclusive
await_state "$JOB" RUNNING

expect 'n[1-4]' "$(nodeset -f -a)"
expect 'n[1-2]' "$(nodeset -f @short)"
expect 'n[1,3-4]' "$(nodeset -f @slurmstate:idle)"
expect n2 "$(nodeset -f "@slurmjob:$JOB")"
expect n2 "$(nodeset -f @slurmuser:alice)"
