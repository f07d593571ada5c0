#!/bin/bash
# Holding, releasing and cancelling the leader's id acts on all components; a component is named N+1.
# heterogeneous_jobs.html "Job management".
. "$(dirname "$0")/../lib/scenario.sh"
start_site steps

j=$(new_job alice --hold -n1 : -n2 --wrap 'sleep 60')
expect "$j+0 PD JobHeldUser $j+1 PD JobHeldUser" "$(squeue -h -o '%i %t %r' | sort | xargs)" "held"
scontrol release "$j"
await_state "$j" RUNNING
await_state $((j + 1)) RUNNING 5
expect "$j+1" "$(squeue -h -j "$((j + 1))" -o %i)" "squeue -j of the component's own id"
scancel "$j"
await_end "$j"
await_end $((j + 1)) 10
expect "CANCELLED CANCELLED" "$(job_state "$j") $(job_state $((j + 1)))" "both"
k=$(new_job alice --hold -n1 : -n2 --wrap 'sleep 60')
expect "scancel: error: Kill job error on job id $k+1: Operation not permitted on individual component of heterogeneous job" "$(scancel "$k+1" 2>&1)" "one component alone"
expect "PENDING PENDING" "$(job_state "$k") $(job_state $((k + 1)))" "both are still there"
scancel "$k"
await_end "$k"
l=$(new_job alice -n1 : -p nosuch --wrap true 2>err)
expect "" "$l" "one bad component refuses all"
expect_part "Invalid partition name specified" "$(cat err)"
expect "" "$(squeue -h)" "nothing is left"
