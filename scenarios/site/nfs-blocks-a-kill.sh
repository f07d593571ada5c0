#!/bin/bash
# A job is cancelled while NFS is away, and drains its node. The doctor's advice brings the node back.
. "$(dirname "$0")/lib/test.sh"
configure KillWait=2 UnkillableStepTimeout=10

submit -w n1 --wrap 'while /bin/echo tick; do sleep 1; done'
await 100 'tick*' output
hang_nfs
await_blocked n1
as alice scancel "$JOB"
await 100 'Kill task failed*' node_reason n1
advice=$(admin muster doctor --no-jobs | grep -A 1 'Kill task failed')
wake_nfs
expect_end CANCELLED
expect drained "$(node_state n1)" "the node before the advice is followed"
command=$(grep -oi 'scontrol update [^"]*=RESUME' <<<"$advice") || fail "a command that resumes the node" "$advice"
must_on mgmt1 "${command/=NAME/=n1}"
await_node n1 idle
