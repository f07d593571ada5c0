#!/bin/bash
# `muster drain` names the jobs that it waits for. RESUME changes the nodes of a list that it can, and names the others.
# A reboot ends with the node's next state.
# docs/operating/nodes.md; scontrol(1): reboot.
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain RebootProgram=/run/scenario/etc/programs/reboot

submit alice -w n1 -t 10
await_state "$JOB" RUNNING
run as bob muster drain n1
expect '1 mixed' "$RC $(sinfo -h -n n1 -o %T)"
run muster drain n9
expect '1: muster: error: n9: Invalid node name specified' "$RC: $ERR"
must muster drain 'n[1-2]' --why firmware
end=$(queued "$JOB" %e)
expect_match "n\[1-2\]: draining.JOBID +USER +STATE +NODES +ENDS AT THE LATEST.$JOB +alice +RUNNING +n1 +$end.\
1 job of 1 user left; the nodes are free at $end at the latest" "$OUT"

muster drain 'n[1-3]' --wait >waited &
waiter=$!
await 20 '*1 job of 1 user left*' cat waited
expect 'firmware,firmware,muster drain' "$(sinfo -hN -n 'n[1-3]' -o %E | paste -sd,)"
kill -0 $waiter || wrong "it does not wait"
cancel "$JOB"
wait $waiter
expect '0 n[1-3]: drained, no job is left' "$? $(tail -1 waited)"

run scontrol update NodeName=ALL State=RESUME
expect '1: scontrol: error: not changed: n4 (changed: 3 of 4 nodes)
slurm_update error: Invalid node state transition' "$RC: $ERR"
await 10 idle sinfo -h -o %T

must scontrol reboot ASAP nextstate=RESUME reason=kernel n1
must scontrol reboot nextstate=DOWN reason=repair n2
await 20 'n\[1-2\]' sinfo -h -t reboot_issued -o %N
echo another-boot >boot_id
mount --bind boot_id /proc/sys/kernel/random/boot_id
restart_node n1
restart_node n2
await 30 'idle none,down repair : reboot complete' eval 'sinfo -hN -n "n[1-2]" -o "%T %E" | paste -sd,'

# A health check calls scontrol without a shell, so the quotes that scontrol(1) asks for arrive.
must scontrol update NodeName=n1 State=DRAIN 'Reason="[check] "GPU" is busy"'
expect '[check] "GPU" is busy' "$(sinfo -h -n n1 -o %E | head -1)" "a reason in double quotes"
