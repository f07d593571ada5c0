#!/bin/bash
# The torchrun job of the guide loses a node, and completes from its checkpoint.
# Needs Debian's python3-torch, which deploy/test does not install because of its size.
# docs/using/training.md
# It takes a minute.
# shellcheck source-path=SCRIPTDIR/..
. "$(dirname "$0")/../lib/scenario.sh"
need /usr/bin/torchrun
. "$(dirname "$0")/../lib/guides.sh"
. "$(dirname "$0")/../lib/fencing.sh"
MACHINES_CONF=SlurmctldParameters=enable_expedited_requeue
start_machines 3 "$RETRY" "NodeName=n[1-3] $IPMI Timeout=15" || exit 1
for i in 1 2 3; do echo "10.77.0.1$i n$i" >>"$DIR/etc/hosts"; done
read_guides using root

# Without these two options, torchrun 1.13 fails under Python 3.11.
export PET_REDIRECTS=1 PET_TEE=1
block training 'cat >train.py' >example
must bash -e example
await 60 '*saved step 50*' cat train.out
crash n2
await_state 1 COMPLETED 90
VARYING='s/[0-9]+ s/N s/g' transcript training 'See what has happened'
