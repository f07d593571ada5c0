#!/bin/bash
# ResumeAfter ends a drain by itself, scontrol changes which nodes stay awake, and a SLUID names a job.
# scontrol(1): ResumeAfter, SuspendExcNodes
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

must scontrol update nodename=n1 state=drain reason=cooling ResumeAfter=600
expect_match '2[0-9T:-]+' "$(shown node n1 ResumeAfterTime)"
must scontrol update nodename=n1 state=drain reason=cooling ResumeAfter=1
await 30 'IDLE' shown node n1 State

must scontrol update 'SuspendExcNodes=n[1-2]'
must scontrol update SuspendExcNodes+=n3
must scontrol update SuspendExcNodes-=n1
expect 'n[2-3]' "$(conf SuspendExcNodes)"
expect '["n[2-3]"]' "$(scontrol --json show config | jq -c .slurm_conf.SuspendExcNodes)"
must scontrol reconfigure
expect '(null)' "$(conf SuspendExcNodes)"

submit alice
SLUID=$(queued "$JOB" %s)
expect "$JOB" "$(queued "$SLUID" %A)"
must as alice scancel "$SLUID"
await 15 'CANCELLED*' sacct -nPX -j "$SLUID" -o state
