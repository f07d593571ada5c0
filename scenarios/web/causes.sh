#!/bin/bash
# The page says what the commands say: why a job waits, whom a maintenance hits, and why a change is refused.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/web.sh"
start_web_site AccountingStorageTRES=gres/gpu
# This fence device does not answer.
install /dev/stdin "$DIR/etc/agent" <<<$'#!/bin/sh\nexec sleep 1000'
printf '%s\n' FenceAuto=no "NodeName=n4 Level=1 Timeout=600 Agent=$DIR/etc/agent" >"$DIR/etc/fence.conf"
must muster config apply
browse causes
